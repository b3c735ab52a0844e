<configuration>
  <crm_config>
    <cluster_property_set id="cib-bootstrap-options">
      <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/>
      <nvpair id="cib-bootstrap-options-stonith-timeout" name="stonith-timeout" value="60s"/>
      <nvpair id="cib-bootstrap-options-no-quorum-policy" name="no-quorum-policy" value="stop"/>
      <nvpair id="cib-bootstrap-options-cluster-recheck-interval" name="cluster-recheck-interval" value="60s"/>
      <nvpair id="cib-bootstrap-options-fence-reaction" name="fence-reaction" value="panic"/>
      <nvpair id="cib-bootstrap-options-concurrent-fencing" name="concurrent-fencing" value="true"/>
    </cluster_property_set>
  </crm_config>
  <nodes/>
  <resources>
    <primitive id="fence-sbd" class="stonith" type="fence_sbd">
      <instance_attributes id="fence-sbd-instance_attributes">
        <nvpair id="fence-sbd-instance_attributes-devices" name="devices" value="/dev/disk/by-id/sbd"/>
        <nvpair id="fence-sbd-instance_attributes-sbd_path" name="sbd_path" value="/usr/lib/minime/sbd-read-back"/>
        <nvpair id="fence-sbd-instance_attributes-retry_on" name="retry_on" value="0"/>
        <nvpair id="fence-sbd-instance_attributes-pcmk_action_limit" name="pcmk_action_limit" value="-1"/>
        <nvpair id="fence-sbd-instance_attributes-pcmk_delay_base" name="pcmk_delay_base" value="n1:5s;n2:0s"/>
      </instance_attributes>
      <meta_attributes id="fence-sbd-meta_attributes">
        <nvpair id="fence-sbd-meta_attributes-failure-timeout" name="failure-timeout" value="120s"/>
      </meta_attributes>
      <operations>
        <op id="fence-sbd-monitor" name="monitor" interval="60s" timeout="60s"/>
      </operations>
    </primitive>
    <group id="vmcl-n1">
      <primitive id="quorum-disk-n1" class="ocf" provider="minime" type="quorum-disk">
        <instance_attributes id="quorum-disk-n1-instance_attributes">
          <nvpair id="quorum-disk-n1-instance_attributes-host" name="host" value="n1"/>
        </instance_attributes>
        <meta_attributes id="quorum-disk-n1-meta_attributes">
          <nvpair id="quorum-disk-n1-meta_attributes-failure-timeout" name="failure-timeout" value="120s"/>
        </meta_attributes>
        <operations>
          <op id="quorum-disk-n1-monitor" name="monitor" interval="15s" timeout="40s"/>
          <op id="quorum-disk-n1-start" name="start" interval="0s" timeout="120s"/>
          <op id="quorum-disk-n1-stop" name="stop" interval="0s" timeout="60s" on-fail="block"/>
        </operations>
      </primitive>
      <primitive id="vmcl-agent-n1" class="ocf" provider="minime" type="vmcl">
        <instance_attributes id="vmcl-agent-n1-instance_attributes">
          <nvpair id="vmcl-agent-n1-instance_attributes-host" name="host" value="n1"/>
        </instance_attributes>
        <meta_attributes id="vmcl-agent-n1-meta_attributes">
          <nvpair id="vmcl-agent-n1-meta_attributes-failure-timeout" name="failure-timeout" value="120s"/>
        </meta_attributes>
        <operations>
          <op id="vmcl-agent-n1-monitor" name="monitor" interval="15s" timeout="40s"/>
          <op id="vmcl-agent-n1-start" name="start" interval="0s" timeout="60s"/>
          <op id="vmcl-agent-n1-stop" name="stop" interval="0s" timeout="120s" on-fail="block"/>
        </operations>
      </primitive>
    </group>
    <group id="vmcl-n2">
      <primitive id="quorum-disk-n2" class="ocf" provider="minime" type="quorum-disk">
        <instance_attributes id="quorum-disk-n2-instance_attributes">
          <nvpair id="quorum-disk-n2-instance_attributes-host" name="host" value="n2"/>
        </instance_attributes>
        <meta_attributes id="quorum-disk-n2-meta_attributes">
          <nvpair id="quorum-disk-n2-meta_attributes-failure-timeout" name="failure-timeout" value="120s"/>
        </meta_attributes>
        <operations>
          <op id="quorum-disk-n2-monitor" name="monitor" interval="15s" timeout="40s"/>
          <op id="quorum-disk-n2-start" name="start" interval="0s" timeout="120s"/>
          <op id="quorum-disk-n2-stop" name="stop" interval="0s" timeout="60s" on-fail="block"/>
        </operations>
      </primitive>
      <primitive id="vmcl-agent-n2" class="ocf" provider="minime" type="vmcl">
        <instance_attributes id="vmcl-agent-n2-instance_attributes">
          <nvpair id="vmcl-agent-n2-instance_attributes-host" name="host" value="n2"/>
        </instance_attributes>
        <meta_attributes id="vmcl-agent-n2-meta_attributes">
          <nvpair id="vmcl-agent-n2-meta_attributes-failure-timeout" name="failure-timeout" value="120s"/>
        </meta_attributes>
        <operations>
          <op id="vmcl-agent-n2-monitor" name="monitor" interval="15s" timeout="40s"/>
          <op id="vmcl-agent-n2-start" name="start" interval="0s" timeout="60s"/>
          <op id="vmcl-agent-n2-stop" name="stop" interval="0s" timeout="120s" on-fail="block"/>
        </operations>
      </primitive>
    </group>
  </resources>
  <constraints>
    <rsc_location id="vmcl-n1-home" rsc="vmcl-n1" node="n1" score="1000"/>
    <rsc_location id="vmcl-n2-home" rsc="vmcl-n2" node="n2" score="1000"/>
    <rsc_location id="vmcl-fallback-n1" rsc-pattern="^vmcl-" node="n1" score="500"/>
    <rsc_location id="vmcl-fallback-n2" rsc-pattern="^vmcl-" node="n2" score="499"/>
  </constraints>
  <alerts>
    <alert id="minime-alert" path="/usr/lib/minime/alert">
      <select>
        <select_nodes/>
        <select_fencing/>
      </select>
    </alert>
  </alerts>
  <rsc_defaults>
    <meta_attributes id="rsc_defaults-options">
      <nvpair id="rsc_defaults-options-resource-stickiness" name="resource-stickiness" value="100"/>
    </meta_attributes>
  </rsc_defaults>
</configuration>
