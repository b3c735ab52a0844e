; A boot sector that changes each page of 5 MiB of its memory 18 times a second, and waits in between.
; QEMU's emulation does not check the limits of segments, so real mode reaches that far.
bits 16
cpu 686
org 0x7c00

first equ 16 << 20
size equ 5 << 20

    xor ax, ax
    mov ds, ax
    sti
sweep:
    mov ebx, first
.page:
    inc dword [ebx]
    add ebx, 4096
    cmp ebx, first + size
    jb .page
    hlt
    jmp sweep

times 510 - ($ - $$) db 0
dw 0xaa55
