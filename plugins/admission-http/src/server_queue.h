// The queue of questions (requests to approve a service) for one admission server. A few are in
// flight, a bounded number wait, and each is answered or fails within the server's timeout.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "admission/client.h"
#include "kit/http.h"
#include "swarm/log.h"

namespace swarm::admission_http {

inline constexpr std::size_t kMaxRequestsInFlight = 16;
inline constexpr std::size_t kMaxQuestions = 256;

// Returns the HTTP options for requests to the server.
http::Options TransportOptions(const swarmd::v1::AdmissionServer& server);

// Owned by a shared_ptr. Threading: [loop].
class ServerQueue : public std::enable_shared_from_this<ServerQueue> {
 public:
  ServerQueue(std::shared_ptr<Loop> loop, Logger logger, swarmd::v1::AdmissionServer server,
              std::unique_ptr<http::Transport> transport);

  void Ask(std::shared_ptr<const admission::Question> question,
           Function<void(admission::Answer)> done);
  // Fails every pending question with this error.
  void EndAll(const Status& why);
  // Returns the server's settings, with its current state and last error.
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
  void RecordOutcome(const std::string& failure);

  const std::shared_ptr<Loop> loop_;
  const Logger logger_;
  swarmd::v1::AdmissionServer server_;
  RaisedFault failing_;
  std::unique_ptr<Timer> forget_failure_;
  const Duration timeout_;
  const std::unique_ptr<http::Transport> transport_;
  std::map<std::uint64_t, Entry> entries_;  // by ascending question number
  std::uint64_t last_number_ = 0;
  std::uint64_t last_sent_ = 0;
  // The number of HTTP requests in flight, including those whose questions have timed out.
  std::size_t requests_in_flight_ = 0;
  bool server_unresponsive_ = false;  // the server did not answer the last question
};

}  // namespace swarm::admission_http
