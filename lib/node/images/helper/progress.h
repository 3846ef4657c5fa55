// What the image store tells swarm-unpack while a layer is unpacked. See helper_protocol.h.
#pragma once

#include <string>
#include <vector>

namespace swarm::images::helper {

// Waits a moment for the archive to grow. Returns false if the download is complete.
bool AwaitDownload();
// Waits until the lower layers are unpacked, and returns the names of their folders, the base layer
// first. Call it only once.
std::vector<std::string> AwaitLowerLayers();

}  // namespace swarm::images::helper
