#include "output/terminal_screen.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <string_view>

#include "base/fd.h"

namespace swarm::ctl {
namespace {

// xterm's control sequences, which all current terminals support.
constexpr std::string_view kEnter = "\x1b[?1049h\x1b[?25l\x1b[2J";  // alternate screen, no cursor
constexpr std::string_view kLeave = "\x1b[?25h\x1b[?1049l";
constexpr char kControlZ = '\x1a';

constexpr std::array kSignals = {SIGWINCH, SIGTERM, SIGHUP, SIGINT, SIGQUIT};

int signals[2] = {-1, -1};  // a pipe: the handler writes the signal's number

void OnSignal(int number) {
  const int error = errno;
  const char byte = static_cast<char>(number);
  [[maybe_unused]] const ssize_t written = write(signals[1], &byte, 1);
  errno = error;
}

class Terminal final : public FullScreen {
 public:
  Terminal() {
    tcgetattr(STDIN_FILENO, &saved_termios_);
    for (std::size_t i = 0; i < kSignals.size(); ++i) {
      struct sigaction action{};
      action.sa_handler = OnSignal;
      sigaction(kSignals[i], &action, &saved_actions_[i]);
    }
    Enter();
  }
  ~Terminal() override {
    Leave();
    for (std::size_t i = 0; i < kSignals.size(); ++i) {
      sigaction(kSignals[i], &saved_actions_[i], nullptr);
    }
  }

  Size size() const override {
    winsize found{};
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &found) != 0 || found.ws_row == 0 || found.ws_col == 0) {
      return {};
    }
    return {found.ws_row, found.ws_col};
  }

  // Sends only the lines that have changed, because the connection to the terminal may be slow.
  void Draw(const std::vector<std::string>& lines) override {
    std::string out;
    for (std::size_t i = 0; i < lines.size(); ++i) {
      if (i < drawn_lines_.size() && drawn_lines_[i] == lines[i]) continue;
      out += "\x1b[" + std::to_string(i + 1) + ";1H" + lines[i] + "\x1b[K";
    }
    drawn_lines_ = lines;
    (void)base::WriteAll(STDOUT_FILENO, out);
  }

  std::optional<std::string> Keys(Duration patience) override {
    pollfd waits[] = {{STDIN_FILENO, POLLIN, 0}, {signals[0], POLLIN, 0}};
    const auto milliseconds = std::chrono::ceil<std::chrono::milliseconds>(patience).count();
    if (poll(waits, std::size(waits), static_cast<int>(milliseconds)) <= 0) return "";
    char part[256];
    if (waits[1].revents != 0) {
      const ssize_t size = read(signals[0], part, sizeof part);
      for (ssize_t i = 0; i < size; ++i) {
        if (part[i] != SIGWINCH) return std::nullopt;
      }
      Clear();
      return "";
    }
    const ssize_t size = read(STDIN_FILENO, part, sizeof part);
    if (size <= 0) return std::nullopt;
    std::string out(part, static_cast<std::size_t>(size));
    if (out.find(kControlZ) == out.npos) return out;
    // Ctrl-Z: restore the terminal and stop, so that the shell can resume the program later.
    Leave();
    raise(SIGSTOP);
    Enter();
    return "";
  }

 private:
  void Enter() {
    termios raw = saved_termios_;
    raw.c_iflag &= ~static_cast<tcflag_t>(IXON | ICRNL);
    raw.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO | ISIG | IEXTEN);
    raw.c_cc[VMIN] = 1;
    raw.c_cc[VTIME] = 0;
    tcsetattr(STDIN_FILENO, TCSAFLUSH, &raw);
    (void)base::WriteAll(STDOUT_FILENO, kEnter);
    drawn_lines_.clear();
  }
  void Leave() {
    (void)base::WriteAll(STDOUT_FILENO, kLeave);
    tcsetattr(STDIN_FILENO, TCSAFLUSH, &saved_termios_);
  }
  void Clear() {
    drawn_lines_.clear();
    (void)base::WriteAll(STDOUT_FILENO, "\x1b[2J");
  }

  termios saved_termios_{};
  std::array<struct sigaction, kSignals.size()> saved_actions_{};
  std::vector<std::string> drawn_lines_;
};

}  // namespace

std::unique_ptr<FullScreen> OpenTerminal() {
  const char* type = std::getenv("TERM");
  const bool dumb = !type || std::string_view(type) == "dumb";
  if (dumb || isatty(STDIN_FILENO) == 0 || isatty(STDOUT_FILENO) == 0) return nullptr;
  if (signals[0] < 0 && pipe2(signals, O_CLOEXEC | O_NONBLOCK) != 0) return nullptr;
  return std::make_unique<Terminal>();
}

}  // namespace swarm::ctl
