// The fuzz targets for input from users and their tools. They are in separate source files, because
// the headers of these parsers declare clashing names.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace swarm::fuzz {

// Compose files, as swarmctl reads them.
void ComposeFile(std::string_view input);
// The kernel's tables of mounts, and the lists of a copied volume's files, which tasks can write.
void ProjectMounts(std::string_view input);
std::vector<std::string> ProjectMountsSeeds();
// Targets, filters and bodies of Docker's HTTP API.
void DockerRequest(std::string_view input);
// Requests to dockerapi's real routes: "METHOD target", a line break and a body. If the input
// begins with "-", the node has no engines.
void DockerRoute(std::string_view input);
std::vector<std::string> DockerRouteSeeds();
// The first byte selects a client's request. The rest is an engine's answer to a call that the
// request causes.
void EngineAnswer(std::string_view input);
std::vector<std::string> EngineAnswerSeeds();
// Indexes, manifests and configurations of images, and the lists in their archives.
void ImageDocument(std::string_view input);
std::vector<std::string> ImageDocumentSeeds();
// Requests to a task's supervisor, the description of a path that the helper swarm-copy prints, and
// the files with a task's usage.
void SupervisorText(std::string_view input);
std::vector<std::string> SupervisorTextSeeds();
// An engine's answer on the connection of an exec: an HTTP header, and then frames of output.
void RawCallAnswer(std::string_view input);
std::vector<std::string> RawCallAnswerSeeds();
// The archive that a task sends to `swarmctl cp`.
void CopyArchive(std::string_view input);
std::vector<std::string> CopyArchiveSeeds();
// A vendor's description of its devices.
void CdiFile(std::string_view input);
std::vector<std::string> CdiFileSeeds();

}  // namespace swarm::fuzz
