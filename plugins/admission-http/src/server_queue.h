// The questions for one server. A few are under way, a bounded number wait, and each ends within
// the server's timeout.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "admission/client.h"
#include "kit/http.h"
#include "swarm/log.h"

namespace swarm::admission_http {

inline constexpr std::size_t kMostUnderWay = 16;
inline constexpr std::size_t kMostQuestions = 256;

// Those of the server's transport.
http::Options TransportOptions(const swarmd::v1::AdmissionServer& server);

// Owned by a shared_ptr. Threading: [loop].
class ServerQueue : public std::enable_shared_from_this<ServerQueue> {
 public:
  ServerQueue(std::shared_ptr<Loop> loop, Logger logger, swarmd::v1::AdmissionServer server,
              std::unique_ptr<http::Transport> transport);

  void Ask(std::shared_ptr<const admission::Question> question,
           Function<void(admission::Answer)> done);
  // Gives every question this error.
  void EndAll(const Status& why);
  // With its state and last error.
  const swarmd::v1::AdmissionServer& server() const { return server_; }

 private:
  struct Entry {
    std::shared_ptr<const admission::Question> question;
    Function<void(admission::Answer)> done;
    std::unique_ptr<Timer> deadline;
  };

  admission::Answer Overloaded() const;
  void TimeOut(std::uint64_t number, bool has_waited);
  void SendWaiting();
  void Send(std::uint64_t number, const admission::Question& question);
  void End(std::uint64_t number, admission::Answer answer);
  void Record(const std::string& failure);

  const std::shared_ptr<Loop> loop_;
  const Logger logger_;
  swarmd::v1::AdmissionServer server_;
  RaisedFault failing_;
  std::unique_ptr<Timer> forget_failure_;
  const Duration timeout_;
  const std::unique_ptr<http::Transport> transport_;
  std::map<std::uint64_t, Entry> entries_;  // by their numbers, which rise
  std::uint64_t last_number_ = 0;
  std::uint64_t last_sent_ = 0;
  // Also counts requests whose questions have timed out.
  std::size_t under_way_ = 0;
  bool silent_ = false;  // the last question has got no answer
};

}  // namespace swarm::admission_http
