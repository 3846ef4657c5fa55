#include "service/warnings.h"

#include <fmt/core.h>

#include "gotext/gotext.h"
#include "model/lifecycle.h"

namespace swarm::services {

std::string WarningAbout(const ::docker::swarmkit::v1::ServiceSpec& spec) {
  const model::Restart restart = model::RestartOf(spec.task());
  // Use floating point, because the user may set a huge number of attempts.
  const double needed =
      static_cast<double>(restart.max_attempts) * static_cast<double>(restart.delay.count());
  if (restart.max_attempts == 0 || restart.window == Duration::zero() ||
      static_cast<double>(restart.window.count()) > needed) {
    return "";
  }
  return fmt::format(
      "the service may be restarted forever: {} restarts, each {} after the last task ended, never "
      "fall into a restart window of {}; choose a longer window, or 0s to count all restarts",
      restart.max_attempts, gotext::FormatDuration(restart.delay),
      gotext::FormatDuration(restart.window));
}

}  // namespace swarm::services
