#include "tasks/log_printer.h"

#include <re2/re2.h>

#include <utility>

#include "tasks/log_order.h"

namespace swarm::ctl {
namespace {

constexpr std::size_t kBytesPerWrite = std::size_t{64} * 1024;

bool HasColumns(const std::function<int()>& columns) { return columns && columns() > 0; }

// Keeps colours, tabs and line ends. Other sequences could set the title or the clipboard, type
// input, or overwrite the lines of other tasks.
std::string ForTerminal(const std::string& text) {
  static const RE2 kHarmless(R"((?s)(.*?)(\x1b\[[0-9;:]*m|\r\n))", RE2::Latin1);
  re2::StringPiece rest(text);
  std::string out;
  for (std::string plain, kept; RE2::Consume(&rest, kHarmless, &plain, &kept);)
    out += Escaped(plain, "\n\t") + kept;
  // A colour such as "invisible" must not outlast its line.
  const bool has_colour = out.find('\x1b') != std::string::npos;
  return out + Escaped({rest.data(), rest.size()}, "\n\t") + (has_colour ? "\x1b[m" : "");
}

}  // namespace

LogPrinter::LogPrinter(Invocation& run, Options options)
    : run_(run),
      options_(std::move(options)),
      out_{run.out, HasColumns(run.environment.output_columns)},
      err_{run.err, HasColumns(run.environment.columns)} {}

void LogPrinter::Print(const std::vector<pb::LogMessage>& messages) {
  const bool apart = options_.keeps_streams_apart || out_.is_terminal;
  for (const pb::LogMessage& message : messages) {
    Stream& stream = apart && message.stream() == pb::LOG_STREAM_STDERR ? err_ : out_;
    // Flush writes standard output first, and the two streams must keep their order.
    if ((&stream == &out_ && !run_.err.empty()) || stream.output.size() > kBytesPerWrite)
      run_.Flush();
    std::string source = SourceOf(message);
    if (stream.unfinished != source) {
      const std::string beginning = options_.beginning(message);
      if (!stream.unfinished.empty() && (options_.ends_all_lines || !beginning.empty()))
        stream.output += "\n";
      stream.output.AppendRaw(beginning);
    }
    stream.output.AppendRaw(stream.is_terminal ? ForTerminal(message.data()) : message.data());
    stream.unfinished = message.data().ends_with('\n') ? "" : std::move(source);
  }
  run_.Flush();
}

void LogPrinter::EndLines() {
  for (Stream* stream : {&out_, &err_}) {
    if (!std::exchange(stream->unfinished, {}).empty()) stream->output += "\n";
  }
}

}  // namespace swarm::ctl
