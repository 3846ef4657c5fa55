// How the image store and swarm-unpack talk to each other.
//
//   swarm-unpack unpack RESERVE FOLDER ARCHIVE PARTIAL
//       Unpacks a layer into the empty FOLDER. Prints the digest of the uncompressed archive and
//       the size of its files. It may begin while the archive is still being downloaded to PARTIAL,
//       and while lower layers are being unpacked. When those are done, the store writes a line to
//       descriptor 3 with the names of their folders, which lie beside FOLDER, the base layer
//       first. The store closes that descriptor when the archive is complete.
//   swarm-unpack split RESERVE FOLDER
//       Reads an archive from standard input, and stores each file in FOLDER under its digest's
//       hexadecimal digits. Prints three fields for each entry: "file", name and digest, or "link",
//       name and the name that it leads to.
//   swarm-unpack pack RESERVE MANIFEST [NAME PATH]...
//       Writes an archive to descriptor 3: these files, without zstd, and the text manifest.json.
//
// RESERVE is the number of bytes that must stay free on the disk. Each printed field ends with a
// zero byte. After a failure, the last thing printed is the reason.
#pragma once

namespace swarm::images {

inline constexpr const char* kHelperName = "swarm-unpack";
inline constexpr int kHelperOutputFile = 3;
inline constexpr int kHelperProgress = 3;

enum HelperExit : int {
  kHelperBadArchive = 1,
  kHelperDiskFull = 2,
  kHelperCannotWork = 3,  // the fault lies with the machine or the call
};

}  // namespace swarm::images
