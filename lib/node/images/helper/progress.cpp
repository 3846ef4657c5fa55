#include "progress.h"

#include <poll.h>
#include <unistd.h>

#include <array>

#include "base/strings.h"
#include "system.h"

namespace swarm::images::helper {

bool AwaitDownload() {
  constexpr int kMilliseconds = 5;
  // The image store closes its end of the socket when the download is complete. poll reports that
  // as POLLHUP without being asked, even if the socket still has unread data.
  pollfd store{kHelperProgress, 0, 0};
  return poll(&store, 1, kMilliseconds) <= 0;
}

std::vector<std::string> AwaitLowerLayers() {
  std::string line;
  while (!line.ends_with('\n')) {
    std::array<char, 4096> bytes{};
    const ssize_t size = read(kHelperProgress, bytes.data(), bytes.size());
    if (size <= 0) Fail(kHelperCannotWork, "the layers below it were not unpacked");
    line.append(bytes.data(), static_cast<std::size_t>(size));
  }
  return base::SplitNonEmpty(line, " \n");
}

}  // namespace swarm::images::helper
