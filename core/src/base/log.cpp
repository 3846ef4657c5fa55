#include "base/log.h"

#include <google/protobuf/stubs/logging.h>
#include <spdlog/logger.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_sinks.h>

#include <cstdio>

#include "base/journal.h"
#include "base/log_faults.h"
#include "base/log_levels.h"
#include "base/spdlog_level.h"

namespace swarm {
namespace {

// The format travels in the logger's name, the one property a child can read back cheaply.
constexpr const char* kJsonName = "json";
constexpr std::string_view kModuleKey = "module";

// As SwarmKit's lines have it.
std::string_view LevelWord(LogLevel level) {
  return level == LogLevel::kWarn ? "warning" : LogLevelName(level);
}

void AppendQuoted(std::string& out, std::string_view text) {
  out += '"';
  for (const char c : text) {
    switch (c) {
      case '"':
        out += "\\\"";
        break;
      case '\\':
        out += "\\\\";
        break;
      case '\n':
        out += "\\n";
        break;
      case '\r':
        out += "\\r";
        break;
      case '\t':
        out += "\\t";
        break;
      default:
        if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) {
          char escaped[8];
          std::snprintf(escaped, sizeof escaped, "\\u%04x", static_cast<unsigned>(c));
          out += escaped;
        } else {
          out += c;
        }
    }
  }
  out += '"';
}

bool NeedsQuotes(std::string_view text) {
  if (text.empty()) return true;
  for (const char c : text) {
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                       c == '-' || c == '.' || c == '_' || c == '/' || c == '@' || c == '^' ||
                       c == '+' || c == ':';
    if (!plain) return true;
  }
  return false;
}

void AppendField(std::string& out, bool json, std::string_view key, std::string_view value) {
  if (json) {
    out += ',';
    AppendQuoted(out, key);
    out += ':';
    AppendQuoted(out, value);
    return;
  }
  out += ' ';
  out += key;
  out += '=';
  if (NeedsQuotes(value)) {
    AppendQuoted(out, value);
  } else {
    out += value;
  }
}

// The fields of the line stay on the node, because they may have what only admins may see.
LoggedFault FaultOf(const std::vector<LogField>& fields_of_logger, std::string_view message) {
  LoggedFault out{"swarmd", std::string(message)};
  for (const LogField& field : fields_of_logger) {
    if (field.key == kModuleKey) out.module = field.value;
  }
  return out;
}

// Writes a line's level as the digit of its syslog priority.
class PriorityFlag final : public spdlog::custom_flag_formatter {
 public:
  void format(const spdlog::details::log_msg& line, const std::tm&,
              spdlog::memory_buf_t& out) override {
    // For trace, debug, info, warn, error, critical and off.
    constexpr std::string_view kPriorities = "7764322";
    out.push_back(kPriorities[static_cast<std::size_t>(line.level)]);
  }
  std::unique_ptr<custom_flag_formatter> clone() const override {
    return std::make_unique<PriorityFlag>();
  }
};

}  // namespace

Logger::Logger() = default;

Logger::Logger(std::shared_ptr<spdlog::logger> backend, std::vector<LogField> fields)
    : backend_(std::move(backend)),
      faults_(std::make_shared<LogFaults>()),
      fields_(std::make_shared<const std::vector<LogField>>(std::move(fields))) {}

Logger Logger::With(std::string_view key, std::string_view value) const {
  if (!backend_) return {};
  std::vector<LogField> fields;
  if (fields_) fields = *fields_;
  std::erase_if(fields, [&](const LogField& f) { return f.key == key; });
  fields.push_back({std::string(key), std::string(value)});
  Logger child = *this;
  if (key == kModuleKey) child.backend_ = LogLevels::ForModule(backend_, value);
  child.fields_ = std::make_shared<const std::vector<LogField>>(std::move(fields));
  return child;
}

Logger Logger::ForModule(std::string_view module) const { return With(kModuleKey, module); }

bool Logger::Enabled(LogLevel level) const {
  return backend_ && backend_->should_log(ToSpdlog(level));
}

void Logger::Write(LogLevel level, std::string_view message, std::vector<LogField> fields) const {
  if (faults_ && level >= LogLevel::kWarn)
    faults_->Count(FaultOf(*fields_, message), std::chrono::steady_clock::now());
  Print(level, message, fields);
}

void Logger::Notice(std::string_view message, const std::vector<LogField>& fields) const {
  Print(LogLevel::kWarn, message, fields);
}

RaisedFault Logger::Raise(std::string_view message, const std::vector<LogField>& fields,
                          LogLevel level) const {
  Print(level, message, fields);
  // Callers test the result to see whether they have logged the fault already.
  if (!faults_) return std::make_shared<int>();
  return faults_->Raise(FaultOf(*fields_, message), std::chrono::steady_clock::now());
}

std::vector<LoggedFault> Logger::Faults() const {
  return faults_ ? faults_->List(std::chrono::steady_clock::now()) : std::vector<LoggedFault>();
}

void Logger::Print(LogLevel level, std::string_view message,
                   const std::vector<LogField>& fields) const {
  if (!Enabled(level)) return;
  const bool json = backend_->name() == kJsonName;
  std::string line;
  if (json) {
    line += "\"level\":";
    AppendQuoted(line, LevelWord(level));
    line += ",\"msg\":";
    AppendQuoted(line, message);
  } else {
    line += "level=";
    line += LevelWord(level);
    line += " msg=";
    AppendQuoted(line, message);
  }
  if (fields_) {
    for (const LogField& f : *fields_) AppendField(line, json, f.key, f.value);
  }
  for (const LogField& f : fields) AppendField(line, json, f.key, f.value);
  backend_->log(ToSpdlog(level), spdlog::string_view_t(line.data(), line.size()));
}

Logger MakeLogger(const LogOptions& options) {
  auto sink = std::make_shared<spdlog::sinks::stderr_sink_mt>();
  const bool json = options.format == LogFormat::kJson;
  auto backend = std::make_shared<spdlog::logger>(json ? kJsonName : "text", std::move(sink));
  backend->set_level(ToSpdlog(options.level));
  backend->flush_on(spdlog::level::debug);
  std::string pattern = ErrorsGoToJournal() ? "<%*>" : "";
  pattern += json ? R"({"time":"%Y-%m-%dT%H:%M:%S.%fZ",%v})" : R"(time="%Y-%m-%dT%H:%M:%S.%fZ" %v)";
  auto formatter = std::make_unique<spdlog::pattern_formatter>(spdlog::pattern_time_type::utc);
  formatter->add_flag<PriorityFlag>('*').set_pattern(std::move(pattern));
  backend->set_formatter(std::move(formatter));
  if (options.levels) backend = options.levels->Begin(backend, options.level);
  return Logger(std::move(backend));
}

void RouteProtobufLog(const Logger& logger) {
  // The library takes a plain function: the logger has to live somewhere until the process ends.
  static Logger* const target = new Logger;
  *target = logger.ForModule("protobuf");
  google::protobuf::SetLogHandler([](google::protobuf::LogLevel, const char*, int,
                                     const std::string& message) { target->Debug(message); });
}

Result<LogLevel> ParseLogLevel(std::string_view name) {
  if (name == "debug") return LogLevel::kDebug;
  if (name == "info") return LogLevel::kInfo;
  if (name == "warn" || name == "warning") return LogLevel::kWarn;
  if (name == "error" || name == "fatal" || name == "panic") return LogLevel::kError;
  return Status(Code::kInvalidArgument, "not a valid log level: \"" + std::string(name) +
                                            "\"; use debug, info, warn or error");
}

}  // namespace swarm
