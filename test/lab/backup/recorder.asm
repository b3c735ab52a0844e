; A guest that writes numbered records to two disks: record N fills sector N of the first disk, and when that is written, sector N of the
; second, about 145 a second: for half an hour, before it gets to the ballast. So at any one moment both hold all records up to some
; number, the first at most one more than the second.
; Any key switches it off.
bits 16
cpu 686
org 0x7c00

bios_ticks equ 0x46c           ; 18.2 a second
record equ 0x8000
serial_port equ 0x3f8
ballast equ 1 << 18             ; the first sector that is not for records

    jmp 0:start
start:
    xor ax, ax
    mov ds, ax
    mov es, ax
    mov ss, ax
    mov sp, 0x7c00
    cld
    sti

; Asks for a login, like a system that has booted.
    mov dx, serial_port
    mov si, prompt
.write:
    lodsb
    out dx, al
    test al, al
    jnz .write

; Goes on after the last record of the boot before. Sector N holds record N up to the last one, so half of the rest is left out each time:
; to read all records takes a minute on a busy machine.
    xor ebx, ebx
    mov ebp, ballast / 2
find:
    lea eax, [ebx + ebp]
    mov [sector], eax
    mov ah, 0x42
    mov dl, 0x81
    call transfer
    mov eax, [sector]
    cmp [record], eax
    jne .beyond
    mov ebx, eax
.beyond:
    shr ebp, 1
    jnz find
    inc ebx
    mov [sector], ebx

next:
    mov eax, [sector]
    mov di, record
    mov cx, 128
    rep stosd
    mov ax, 0x4300
    mov dl, 0x80
    call transfer
    mov ax, 0x4300
    mov dl, 0x81
    call transfer
    inc dword [sector]
    test byte [sector], 7
    jnz next
    mov ah, 1
    int 0x16
    jnz off
    mov bl, [bios_ticks]
.halt:
    hlt
    cmp bl, [bios_ticks]
    je .halt
    jmp next

; As an operating system does it: through the power management of the firmware.
off:
    mov ax, 0x5307
    mov bx, 1
    mov cx, 3
    int 0x15
    jmp off

; AH = 0x42: reads the record of `sector` from drive DL, 0x43: writes it.
transfer:
    mov si, packet
    int 0x13
    ret

prompt: db 'recorder login: ', 0
packet: dw 16, 1, record, 0
sector: dd 0, 0

times 510 - ($ - $$) db 0
dw 0xaa55
