#include "http/driver.h"

#include <curl/curl.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "http/transfer.h"
#include "swarm/check.h"

namespace swarm::http {

Result<std::shared_ptr<Driver>> Driver::Make(const Clock& clock) {
  std::shared_ptr<Driver> driver(new Driver(clock));
  SWARM_RETURN_IF_ERROR(driver->Open());
  return driver;
}

Result<std::shared_ptr<Driver>> Driver::Start(Runtime& runtime, std::string_view name) {
  SWARM_ASSIGN_OR_RETURN(std::shared_ptr<Driver> driver, Make(runtime.clock()));
  driver->loop_ = runtime.NewLoop(name, LoopKind::kThread);
  driver->loop_->Post([self = driver.get()] { self->Run(); });
  return driver;
}

Driver::~Driver() {
  Stop();
  if (multi_ != nullptr) curl_multi_cleanup(multi_);
  if (wake_ >= 0) close(wake_);
  if (epoll_ >= 0) close(epoll_);
}

Status Driver::Open() {
  // The initialization is never undone, because a name lookup may outlive its driver.
  [[maybe_unused]] static const CURLcode kInitialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  multi_ = curl_multi_init();
  epoll_ = epoll_create1(EPOLL_CLOEXEC);
  wake_ = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  epoll_event event{};
  event.events = EPOLLIN;
  event.data.fd = wake_;
  if (!multi_ || epoll_ < 0 || wake_ < 0 || epoll_ctl(epoll_, EPOLL_CTL_ADD, wake_, &event) != 0) {
    return {Code::kResourceExhausted,
            std::string("cannot set up an HTTP client: ") + std::strerror(errno)};
  }
  curl_multi_setopt(multi_, CURLMOPT_SOCKETFUNCTION, &Driver::OnSocket);
  curl_multi_setopt(multi_, CURLMOPT_SOCKETDATA, this);
  curl_multi_setopt(multi_, CURLMOPT_TIMERFUNCTION, &Driver::OnTimer);
  curl_multi_setopt(multi_, CURLMOPT_TIMERDATA, this);
  // This limits only idle connections. It is high because the plugin engine-pool may poll a
  // thousand engines.
  curl_multi_setopt(multi_, CURLMOPT_MAXCONNECTS, 1024L);
  curl_multi_setopt(multi_, CURLMOPT_PIPELINING, static_cast<long>(CURLPIPE_NOTHING));
  return Status::Ok();
}

void Driver::Quit() {
  const std::lock_guard lock(mutex_);
  stopping_ = true;
  if (wake_ >= 0) eventfd_write(wake_, 1);
}

void Driver::Stop() {
  Quit();
  if (loop_) loop_->Stop();
  // Release the loop now, because the driver may outlive the runtime.
  loop_.reset();
  timers_.clear();
  posted_.clear();
}

bool Driver::Post(Function<void()> fn) {
  {
    const std::lock_guard lock(mutex_);
    if (stopping_) return false;
    posted_.push_back(std::move(fn));
    if (posted_.size() > 1) return true;  // an earlier call has woken the thread
  }
  eventfd_write(wake_, 1);
  return true;
}

Driver::TimerId Driver::After(Duration delay, Function<void()> fn) {
  const TimerId id(clock_.SteadyNow() + delay, next_timer_++);
  timers_.emplace(id, std::move(fn));
  return id;
}

int Driver::OnSocket(CURL* /*easy*/, curl_socket_t socket, int what, void* self, void* known) {
  auto& driver = *static_cast<Driver*>(self);
  if (what == CURL_POLL_REMOVE) {
    // libcurl may have closed the socket already, which has removed it from epoll.
    epoll_ctl(driver.epoll_, EPOLL_CTL_DEL, socket, nullptr);
    return 0;
  }
  epoll_event event{};
  event.data.fd = socket;
  if (what & CURL_POLL_IN) event.events |= EPOLLIN;
  if (what & CURL_POLL_OUT) event.events |= EPOLLOUT;
  if (known && epoll_ctl(driver.epoll_, EPOLL_CTL_MOD, socket, &event) == 0) return 0;
  if (epoll_ctl(driver.epoll_, EPOLL_CTL_ADD, socket, &event) != 0 && errno == EEXIST)
    epoll_ctl(driver.epoll_, EPOLL_CTL_MOD, socket, &event);
  curl_multi_assign(driver.multi_, socket, self);
  return 0;
}

int Driver::OnTimer(CURLM* /*multi*/, long milliseconds, void* self) {
  auto& driver = *static_cast<Driver*>(self);
  if (milliseconds < 0) {
    driver.curl_due_.reset();
  } else {
    driver.curl_due_ = driver.clock_.SteadyNow() + std::chrono::milliseconds(milliseconds);
  }
  return 0;
}

int Driver::WaitMilliseconds() const {
  std::optional<SteadyTime> due = curl_due_;
  if (!timers_.empty())
    due = due ? std::min(*due, timers_.begin()->first.first) : timers_.begin()->first.first;
  if (!due) return -1;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(*due - clock_.SteadyNow());
  return static_cast<int>(std::clamp<std::int64_t>(left.count(), 0, 60'000));
}

void Driver::Run() {
  RunWhile([] { return true; });
}

void Driver::RunWhile(Function<bool()> busy) {
  epoll_event events[64];
  RunPosted();
  while (busy()) {
    {
      const std::lock_guard lock(mutex_);
      if (stopping_ && posted_.empty()) return;
    }
    const int count = epoll_wait(epoll_, events, 64, WaitMilliseconds());
    SWARM_CHECK(count >= 0 || errno == EINTR, "epoll waits for what it was given");
    for (int i = 0; i < count; ++i) {
      if (events[i].data.fd == wake_) continue;
      const auto ready = events[i].events;
      int flags = 0;
      if (ready & EPOLLIN) flags |= CURL_CSELECT_IN;
      if (ready & EPOLLOUT) flags |= CURL_CSELECT_OUT;
      if (ready & (EPOLLERR | EPOLLHUP)) flags |= CURL_CSELECT_ERR;
      int running = 0;
      curl_multi_socket_action(multi_, events[i].data.fd, flags, &running);
    }
    RunTimers();
    ReportEnds();
    RunPosted();
  }
}

void Driver::RunPosted() {
  eventfd_t ignored = 0;
  eventfd_read(wake_, &ignored);
  std::vector<Function<void()>> batch;
  {
    const std::lock_guard lock(mutex_);
    batch.swap(posted_);
  }
  for (Function<void()>& fn : batch) fn();
}

void Driver::RunTimers() {
  const SteadyTime now = clock_.SteadyNow();
  if (curl_due_ && *curl_due_ <= now) {
    curl_due_.reset();
    int running = 0;
    curl_multi_socket_action(multi_, CURL_SOCKET_TIMEOUT, 0, &running);
  }
  while (!timers_.empty() && timers_.begin()->first.first <= now) {
    auto due = timers_.extract(timers_.begin());
    due.mapped()();
  }
}

void Driver::ReportEnds() {
  int left = 0;
  while (CURLMsg* message = curl_multi_info_read(multi_, &left)) {
    if (message->msg != CURLMSG_DONE) continue;
    void* transfer = nullptr;
    curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &transfer);
    static_cast<Transfer*>(transfer)->OnEnd(message->data.result);
  }
}

}  // namespace swarm::http
