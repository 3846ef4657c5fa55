#include "base/connection_limit.h"

#include <sys/resource.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

namespace swarm::base {
namespace {

constexpr Duration kLogPeriod = std::chrono::seconds(10);
constexpr std::size_t kLinesPerPeriod = 10;
constexpr rlim_t kFileLimitDivisor = 8;

std::size_t WithinFileLimit(std::size_t most) {
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return most;
  return std::clamp<std::size_t>(files.rlim_cur / kFileLimitDivisor, 1, most);
}

}  // namespace

struct ConnectionLimit::State {
  // The close callbacks by connection number, so the oldest connection is first.
  using Connections = std::map<std::uint64_t, Function<void()>>;

  // Returns the connection's close callback, or null if the connection was already removed.
  Function<void()> Remove(const std::string& host, std::uint64_t number) {
    const auto own = hosts.find(host);
    if (own == hosts.end()) return nullptr;
    auto removed = own->second.extract(number);
    if (removed.empty()) return nullptr;
    --count;
    if (own->second.empty()) hosts.erase(own);
    return std::move(removed.mapped());
  }

  // Returns the host with the most connections. In a tie, the host with the oldest connection wins.
  auto BusiestHost() const {
    return std::max_element(hosts.begin(), hosts.end(), [](const auto& a, const auto& b) {
      return std::pair(a.second.size(), b.second.begin()->first) <
             std::pair(b.second.size(), a.second.begin()->first);
    });
  }

  void Log(const char* message, const std::string& host, const std::string& why) {
    if (const SteadyTime now = clock.SteadyNow(); now >= period_end) {
      period_end = now + kLogPeriod;
      logged.clear();
    }
    if (logged.size() >= kLinesPerPeriod || !logged.emplace(host, why).second) {
      ++suppressed;
      return;
    }
    std::vector<LogField> fields = {{"listener", listener}, {"error", why}};
    if (!host.empty()) fields.push_back({"peer", host});
    fields.push_back({"repeated", std::to_string(std::exchange(suppressed, 0))});
    // An empty host means that the listener itself has failed, which deserves a warning.
    host.empty() ? logger.Warn(message, std::move(fields)) : logger.Notice(message, fields);
  }

  const std::string listener;
  const std::size_t most;
  const Clock& clock;
  const Logger logger;
  std::map<std::string, Connections> hosts{};  // only hosts that have connections
  std::size_t count = 0;
  std::uint64_t last_number = 0;
  SteadyTime period_end{};
  // The pairs of host and reason that were logged in this period.
  std::set<std::pair<std::string, std::string>> logged{};
  std::uint64_t suppressed = 0;
};

ConnectionLimit::ConnectionLimit(std::string listener, std::size_t most, const Clock& clock,
                                 Logger logger)
    : state_(new State{std::move(listener), WithinFileLimit(most), clock, std::move(logger)}) {}

ConnectionLimit::Ticket ConnectionLimit::Add(const std::string& host, Function<void()> close) {
  if (state_->count >= state_->most) {
    const auto busiest = state_->BusiestHost();
    const std::string loser = busiest->first;
    state_->Remove(loser, busiest->second.begin()->first)();
    state_->Log("closed a connection to accept a new connection", loser,
                "the limit of " + std::to_string(state_->most) + " connections is reached");
  }
  const std::uint64_t number = ++state_->last_number;
  state_->hosts[host].emplace(number, std::move(close));
  ++state_->count;
  return {state_.get(), [state = state_, host, number](void*) { state->Remove(host, number); }};
}

bool ConnectionLimit::IsAtHostLimit(const std::string& host) const {
  if (state_->count < state_->most) return false;
  const auto own = state_->hosts.find(host);
  return own != state_->hosts.end() && own->second.size() == state_->BusiestHost()->second.size();
}

void ConnectionLimit::LogRefusal(const std::string& host, const std::string& why) {
  state_->Log("refused a connection", host, why);
}

void ConnectionLimit::LogAcceptFailure(const std::string& why) {
  state_->Log("cannot accept connections for now", "", why);
}

}  // namespace swarm::base
