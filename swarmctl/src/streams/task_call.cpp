#include "streams/task_call.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <future>
#include <iterator>
#include <system_error>
#include <thread>
#include <utility>

#include "base/strings.h"
#include "manager/adapter.h"
#include "swarm/method.h"

namespace swarm::ctl {
namespace {

// Rewords transport errors, which say neither what has ended nor what to do.
Status ExplainTaskStreamError(const Status& error) {
  if (error.code() == Code::kUnavailable && error.cause() == Cause::kConnectionLost) {
    return {Code::kUnavailable,
            "lost the connection to the manager, which has stopped or cannot be reached\n"
            "hint: run the command again when the manager is back, or use another manager"};
  }
  return ExplainLack(peers::kTaskStreams, error);
}

}  // namespace

Status SystemError(const std::string& what) {
  const int number = errno;
  return {Code::kFailedPrecondition,
          what + ": " + base::ToLower(std::generic_category().message(number))};
}

Status Attend(const std::function<Status()>& work, const std::function<void()>& meanwhile) {
  auto outcome = std::async(std::launch::async, work);
  while (outcome.wait_for(kAttentionInterval) == std::future_status::timeout) meanwhile();
  return outcome.get();
}

Result<std::unique_ptr<TaskCall>> TaskCall::Open(
    Client& client, BidiStreamMethod<StreamRequest, swarmd::v1::TaskStreamResponse> method,
    StreamRequest first) {
  base::Fd cancelled(eventfd(0, EFD_CLOEXEC));
  if (!cancelled) return SystemError("cannot open a stream");
  SWARM_ASSIGN_OR_RETURN(auto stream, client.OpenStream(method.path));
  stream->Send(Payload::Of(std::move(first)), [](bool) {});
  return std::make_unique<TaskCall>(std::move(stream), std::move(cancelled));
}

TaskCall::TaskCall(std::shared_ptr<ClientStream> stream, base::Fd cancelled)
    : stream_(std::move(stream)), answers_(stream_), cancelled_(std::move(cancelled)) {}

Result<std::shared_ptr<const StreamResponse>> TaskCall::Next() {
  const Answers::Message message = answers_.Next();
  if (!message.ok()) return ExplainTaskStreamError(message.status());
  if (!*message) return std::shared_ptr<const StreamResponse>();
  SWARM_ASSIGN_OR_RETURN(auto response, (*message)->As<StreamResponse>());
  bytes_ += response->data().size();
  return response;
}

Status TaskCall::Exchange(const std::function<Status()>& send,
                          const std::function<Status(const StreamResponse&)>& receive) {
  Status sent;
  std::thread sender([&] {
    sent = send();
    if (!sent.ok()) Cancel();
  });
  Status received;
  while (received.ok()) {
    const auto response = Next();
    if (response.ok() && !*response) break;
    received = response.ok() ? receive(**response) : response.status();
  }
  Cancel();
  sender.join();
  return received.code() == Code::kCancelled && !sent.ok() ? sent : received;
}

bool TaskCall::Send(StreamRequest request) {
  const auto box = std::make_shared<Mailbox<bool>>();
  stream_->Send(Payload::Of(std::move(request)), [box](bool sent) { box->Put(sent); });
  return box->Take();
}

bool TaskCall::SendData(std::string_view data) {
  StreamRequest request;
  request.set_data(std::string(data));
  bytes_ += data.size();
  return Send(std::move(request));
}

void TaskCall::SendEnd() {
  StreamRequest request;
  request.set_end_of_input(true);
  Send(std::move(request));
}

Status TaskCall::SendFrom(int input, int events, const std::function<void()>& on_event) {
  std::string chunk(kStreamChunkBytes, '\0');
  while (input >= 0 || events >= 0) {
    pollfd waits[] = {{cancelled_.get(), POLLIN, 0}, {events, POLLIN, 0}, {input, POLLIN, 0}};
    if (poll(waits, std::size(waits), -1) < 0 && errno != EINTR) {
      return SystemError("cannot wait for input");
    }
    if (waits[0].revents != 0) break;
    if (waits[1].revents != 0) on_event();
    if (waits[2].revents == 0) continue;
    const ssize_t size = read(input, chunk.data(), chunk.size());
    if (size < 0) {
      if (errno != EINTR && errno != EAGAIN) return SystemError("cannot read the input");
    } else if (size == 0) {
      SendEnd();
      input = -1;
    } else if (!SendData({chunk.data(), static_cast<std::size_t>(size)})) {
      break;
    }
  }
  return Status::Ok();
}

void TaskCall::Cancel() {
  stream_->Cancel();
  eventfd_write(cancelled_.get(), 1);
}

}  // namespace swarm::ctl
