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
    <primitive id="fence-n1" class="stonith" type="fence_ipmilan">
      <instance_attributes id="fence-n1-instance_attributes">
        <nvpair id="fence-n1-instance_attributes-username" name="username" value="admin"/>
        <nvpair id="fence-n1-instance_attributes-lanplus" name="lanplus" value="1"/>
        <nvpair id="fence-n1-instance_attributes-ip" name="ip" value="10.9.0.1"/>
        <nvpair id="fence-n1-instance_attributes-password" name="password" value="(secret)"/>
        <nvpair id="fence-n1-instance_attributes-pcmk_host_list" name="pcmk_host_list" value="n1"/>
      </instance_attributes>
      <meta_attributes id="fence-n1-meta_attributes">
        <nvpair id="fence-n1-meta_attributes-failure-timeout" name="failure-timeout" value="120s"/>
      </meta_attributes>
      <operations>
        <op id="fence-n1-monitor" name="monitor" interval="60s" timeout="60s"/>
      </operations>
    </primitive>
    <primitive id="fence-n2" class="stonith" type="fence_ipmilan">
      <instance_attributes id="fence-n2-instance_attributes">
        <nvpair id="fence-n2-instance_attributes-username" name="username" value="admin"/>
        <nvpair id="fence-n2-instance_attributes-lanplus" name="lanplus" value="1"/>
        <nvpair id="fence-n2-instance_attributes-ip" name="ip" value="10.9.0.2"/>
        <nvpair id="fence-n2-instance_attributes-password" name="password" value="(secret)"/>
        <nvpair id="fence-n2-instance_attributes-pcmk_host_list" name="pcmk_host_list" value="n2"/>
      </instance_attributes>
      <meta_attributes id="fence-n2-meta_attributes">
        <nvpair id="fence-n2-meta_attributes-failure-timeout" name="failure-timeout" value="120s"/>
      </meta_attributes>
      <operations>
        <op id="fence-n2-monitor" name="monitor" interval="60s" timeout="60s"/>
      </operations>
    </primitive>
    <primitive id="fence-n3" class="stonith" type="fence_ipmilan">
      <instance_attributes id="fence-n3-instance_attributes">
        <nvpair id="fence-n3-instance_attributes-username" name="username" value="admin"/>
        <nvpair id="fence-n3-instance_attributes-lanplus" name="lanplus" value="1"/>
        <nvpair id="fence-n3-instance_attributes-ip" name="ip" value="10.9.0.3"/>
        <nvpair id="fence-n3-instance_attributes-pcmk_host_list" name="pcmk_host_list" value="n3"/>
      </instance_attributes>
      <meta_attributes id="fence-n3-meta_attributes">
        <nvpair id="fence-n3-meta_attributes-failure-timeout" name="failure-timeout" value="120s"/>
      </meta_attributes>
      <operations>
        <op id="fence-n3-monitor" name="monitor" interval="60s" timeout="60s"/>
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
    <group id="vmcl-n3">
      <primitive id="quorum-disk-n3" class="ocf" provider="minime" type="quorum-disk">
        <instance_attributes id="quorum-disk-n3-instance_attributes">
          <nvpair id="quorum-disk-n3-instance_attributes-host" name="host" value="n3"/>
        </instance_attributes>
        <meta_attributes id="quorum-disk-n3-meta_attributes">
          <nvpair id="quorum-disk-n3-meta_attributes-failure-timeout" name="failure-timeout" value="120s"/>
        </meta_attributes>
        <operations>
          <op id="quorum-disk-n3-monitor" name="monitor" interval="15s" timeout="40s"/>
          <op id="quorum-disk-n3-start" name="start" interval="0s" timeout="120s"/>
          <op id="quorum-disk-n3-stop" name="stop" interval="0s" timeout="60s" on-fail="block"/>
        </operations>
      </primitive>
      <primitive id="vmcl-agent-n3" class="ocf" provider="minime" type="vmcl">
        <instance_attributes id="vmcl-agent-n3-instance_attributes">
          <nvpair id="vmcl-agent-n3-instance_attributes-host" name="host" value="n3"/>
        </instance_attributes>
        <meta_attributes id="vmcl-agent-n3-meta_attributes">
          <nvpair id="vmcl-agent-n3-meta_attributes-failure-timeout" name="failure-timeout" value="120s"/>
        </meta_attributes>
        <operations>
          <op id="vmcl-agent-n3-monitor" name="monitor" interval="15s" timeout="40s"/>
          <op id="vmcl-agent-n3-start" name="start" interval="0s" timeout="60s"/>
          <op id="vmcl-agent-n3-stop" name="stop" interval="0s" timeout="120s" on-fail="block"/>
        </operations>
      </primitive>
    </group>
  </resources>
  <constraints>
    <rsc_location id="vmcl-n1-home" rsc="vmcl-n1" node="n1" score="1000"/>
    <rsc_location id="vmcl-n2-home" rsc="vmcl-n2" node="n2" score="1000"/>
    <rsc_location id="vmcl-n3-home" rsc="vmcl-n3" node="n3" score="1000"/>
    <rsc_location id="vmcl-fallback-n1" rsc-pattern="^vmcl-" node="n1" score="500"/>
    <rsc_location id="vmcl-fallback-n2" rsc-pattern="^vmcl-" node="n2" score="499"/>
    <rsc_location id="vmcl-fallback-n3" rsc-pattern="^vmcl-" node="n3" score="498"/>
    <rsc_location id="fence-n1-elsewhere" rsc="fence-n1" node="n1" score="-INFINITY"/>
    <rsc_location id="fence-n2-elsewhere" rsc="fence-n2" node="n2" score="-INFINITY"/>
    <rsc_location id="fence-n3-elsewhere" rsc="fence-n3" node="n3" score="-INFINITY"/>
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
