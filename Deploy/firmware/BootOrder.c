// The boot order of ovm's UEFI firmware. make-firmware.sh includes this file in OVMF's BdsPlatform.c.
//
// Xen stores no UEFI variables, so each start begins without the boot entries of the guest's installer. This code makes them again.
// It runs inside the guest, and it only reads the disks.

#include <Guid/FileInfo.h>
#include <Protocol/BlockIo.h>
#include <Protocol/SimpleFileSystem.h>

// The first three are QEMU's numbers in the CMOS for the letters c, d and n of the key `boot`.
enum { KindDisk = 2, KindCD = 3, KindNetwork = 4, KindFirmware = 16, KindOther };

// The loaders in a folder of \EFI, best first. Windows is last, because GRUB can start Windows too.
STATIC CONST CHAR16 *CONST mLoaders[] = {
  L"shimx64.efi", L"shim.efi", L"grubx64.efi", L"grub.efi", L"systemd-bootx64.efi", L"refind_x64.efi", L"elilo.efi", L"loader.efi",
  L"Boot\\bootmgfw.efi",
};

STATIC UINT16 mOrder[128];
STATIC UINTN mOrderCount;

STATIC VOID AppendToOrder(UINTN Number) {
  if (mOrderCount < ARRAY_SIZE(mOrder)) mOrder[mOrderCount++] = (UINT16)Number;
}

STATIC UINT8 ReadCmos(UINT8 Index) {
  IoWrite8(0x70, Index);
  return IoRead8(0x71);
}

STATIC UINT8 KindOf(EFI_DEVICE_PATH_PROTOCOL *Path) {
  for (EFI_DEVICE_PATH_PROTOCOL *Node = Path; !IsDevicePathEnd(Node); Node = NextDevicePathNode(Node)) {
    if (Node->Type == MESSAGING_DEVICE_PATH && Node->SubType == MSG_MAC_ADDR_DP) return KindNetwork;
    if (Node->Type == MEDIA_DEVICE_PATH && Node->SubType == MEDIA_PIWG_FW_FILE_DP) return KindFirmware;
  }
  EFI_HANDLE Device;
  EFI_BLOCK_IO_PROTOCOL *Blocks;
  if (EFI_ERROR(gBS->LocateDevicePath(&gEfiBlockIoProtocolGuid, &Path, &Device))) return KindOther;
  if (EFI_ERROR(gBS->HandleProtocol(Device, &gEfiBlockIoProtocolGuid, (VOID **)&Blocks))) return KindOther;
  return Blocks->Media->RemovableMedia ? KindCD : KindDisk;
}

// Adds a boot entry for a file, if the file exists.
STATIC VOID AddLoader(EFI_HANDLE Partition, EFI_FILE_PROTOCOL *Root, CHAR16 *Name) {
  EFI_FILE_PROTOCOL *File;
  if (EFI_ERROR(Root->Open(Root, &File, Name, EFI_FILE_MODE_READ, 0))) return;
  File->Close(File);
  EFI_DEVICE_PATH_PROTOCOL *Path = FileDevicePath(Partition, Name);
  if (Path == NULL) return;
  EFI_BOOT_MANAGER_LOAD_OPTION Option;
  if (!EFI_ERROR(EfiBootManagerInitializeLoadOption(
        &Option, LoadOptionNumberUnassigned, LoadOptionTypeBoot, LOAD_OPTION_ACTIVE, Name, Path, NULL, 0))) {
    if (!EFI_ERROR(EfiBootManagerAddLoadOptionVariable(&Option, MAX_UINTN))) AppendToOrder(Option.OptionNumber);
    EfiBootManagerFreeLoadOption(&Option);
  }
  FreePool(Path);
}

STATIC VOID AddLoadersOfPartition(EFI_HANDLE Partition) {
  EFI_SIMPLE_FILE_SYSTEM_PROTOCOL *Files;
  EFI_FILE_PROTOCOL *Root, *Folder;
  if (EFI_ERROR(gBS->HandleProtocol(Partition, &gEfiSimpleFileSystemProtocolGuid, (VOID **)&Files))) return;
  if (EFI_ERROR(Files->OpenVolume(Files, &Root))) return;
  if (!EFI_ERROR(Root->Open(Root, &Folder, L"\\EFI", EFI_FILE_MODE_READ, 0))) {
    for (UINTN Loader = 0; Loader < ARRAY_SIZE(mLoaders); Loader++) {
      Folder->SetPosition(Folder, 0);
      for (;;) {
        // A name in FAT has at most 255 characters.
        union { EFI_FILE_INFO Info; UINT8 Bytes[SIZE_OF_EFI_FILE_INFO + 256 * sizeof(CHAR16)]; } Entry;
        UINTN Size = sizeof Entry;
        if (EFI_ERROR(Folder->Read(Folder, &Size, &Entry)) || Size < SIZE_OF_EFI_FILE_INFO) break;
        if (!(Entry.Info.Attribute & EFI_FILE_DIRECTORY) || Entry.Info.FileName[0] == L'.') continue;
        CHAR16 *Name = CatSPrint(NULL, L"\\EFI\\%s\\%s", Entry.Info.FileName, mLoaders[Loader]);
        if (Name == NULL) break;
        AddLoader(Partition, Root, Name);
        FreePool(Name);
      }
    }
    Folder->Close(Folder);
  }
  Root->Close(Root);
}

STATIC VOID AddLoadersOfDisk(EFI_DEVICE_PATH_PROTOCOL *Disk) {
  EFI_HANDLE *Partitions;
  UINTN Count;
  if (EFI_ERROR(gBS->LocateHandleBuffer(ByProtocol, &gEfiSimpleFileSystemProtocolGuid, NULL, &Count, &Partitions))) return;
  UINTN Length = GetDevicePathSize(Disk) - END_DEVICE_PATH_LENGTH;
  for (UINTN Index = 0; Index < Count; Index++) {
    EFI_DEVICE_PATH_PROTOCOL *Path = DevicePathFromHandle(Partitions[Index]);
    if (GetDevicePathSize(Path) > Length && CompareMem(Path, Disk, Length) == 0) AddLoadersOfPartition(Partitions[Index]);
  }
  FreePool(Partitions);
}

// Orders OVMF's own entries by the key `boot`, with the shell at the end. OVMF's entry for a disk starts \EFI\BOOT\BOOTX64.EFI.
// The other loaders of that disk follow it, so a second disk never takes the place of the first one.
STATIC VOID SetBootOrderOfOvm(VOID) {
  UINT8 Kinds[] = { ReadCmos(0x3d) & 15, ReadCmos(0x3d) >> 4, ReadCmos(0x38) >> 4, KindFirmware };
  UINTN Count;
  EFI_BOOT_MANAGER_LOAD_OPTION *Options = EfiBootManagerGetLoadOptions(&Count, LoadOptionTypeBoot);
  for (UINTN Place = 0; Place < ARRAY_SIZE(Kinds); Place++) {
    for (UINTN Index = 0; Index < Count; Index++) {
      if (KindOf(Options[Index].FilePath) != Kinds[Place]) continue;
      AppendToOrder(Options[Index].OptionNumber);
      if (Kinds[Place] == KindDisk) AddLoadersOfDisk(Options[Index].FilePath);
    }
  }
  EfiBootManagerFreeLoadOptions(Options, Count);
  gRT->SetVariable(
    EFI_BOOT_ORDER_VARIABLE_NAME, &gEfiGlobalVariableGuid,
    EFI_VARIABLE_NON_VOLATILE | EFI_VARIABLE_BOOTSERVICE_ACCESS | EFI_VARIABLE_RUNTIME_ACCESS, mOrderCount * sizeof *mOrder, mOrder);
}
