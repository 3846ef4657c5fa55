#include "task_output/query.h"

#include <re2/re2.h>

#include "base/task_times.h"

namespace swarm::task_output {
namespace {

constexpr int kAdditionField = 50717;
constexpr std::size_t kLongestPattern = 1000;

RE2::Options PatternOptions() {
  RE2::Options options(RE2::Quiet);
  options.set_never_nl(true);
  options.set_max_mem(std::int64_t{2} << 20);
  return options;
}

}  // namespace

void Attach(const google::protobuf::Message& addition, google::protobuf::Message* to) {
  to->GetReflection()->MutableUnknownFields(to)->AddLengthDelimited(kAdditionField,
                                                                    addition.SerializeAsString());
}

bool ReadAttached(const google::protobuf::Message& from, google::protobuf::Message* addition) {
  const auto& fields = from.GetReflection()->GetUnknownFields(from);
  for (int i = 0; i < fields.field_count(); ++i) {
    const google::protobuf::UnknownField& field = fields.field(i);
    if (field.number() == kAdditionField &&
        field.type() == google::protobuf::UnknownField::TYPE_LENGTH_DELIMITED)
      return addition->ParseFromString(field.length_delimited());
  }
  return false;
}

docker::swarmkit::v1::LogMessage WarningLine(const std::string& text) {
  docker::swarmkit::v1::LogMessage out;
  out.set_stream(docker::swarmkit::v1::LOG_STREAM_STDERR);
  out.set_data(text);
  return out;
}

bool IsWarning(const docker::swarmkit::v1::LogMessage& line) {
  return !line.has_context() && line.stream() == docker::swarmkit::v1::LOG_STREAM_STDERR;
}

struct LineFilter::Patterns {
  explicit Patterns(const std::string& text) : of_line(text, PatternOptions()) {
    // `of_records` is a prefilter that searches raw records, in which a timestamp precedes each
    // line. Anchors would not match there, so drop a leading ^, and build no prefilter if any other
    // anchor remains.
    const std::string loose = text.substr(text.starts_with('^') ? 1 : 0);
    for (const char* anchor : {"^", "\\A", "\\z", "(?-"}) {
      if (loose.contains(anchor)) return;
    }
    of_records.emplace("(?m)" + loose, PatternOptions());
  }

  RE2 of_line;
  std::optional<RE2> of_records;
};

Result<LineFilter> LineFilter::From(const docker::swarmkit::v1::LogSubscriptionOptions& options) {
  const LogQuery query = Attached<LogQuery>(options).value_or(LogQuery());
  LineFilter out;
  out.until_ = query.until();
  if (query.pattern().empty()) return out;
  if (query.pattern().size() > kLongestPattern)
    return Status(Code::kInvalidArgument, "the pattern has more than 1000 bytes; shorten it");
  out.patterns_ = std::make_shared<const Patterns>(query.pattern());
  if (out.patterns_->of_line.ok()) return out;
  return Status(Code::kInvalidArgument,
                "the pattern is not a valid regular expression: " + out.patterns_->of_line.error() +
                    "\nhint: put \\Q before it to search for the text as it is");
}

bool LineFilter::Matches(std::int64_t time, std::string_view line) const {
  if (line.ends_with('\n')) line.remove_suffix(1);
  return !IsTooLate(time) &&
         (!patterns_ || RE2::PartialMatch({line.data(), line.size()}, patterns_->of_line));
}

bool LineFilter::Matches(const docker::swarmkit::v1::LogMessage& line) const {
  // Always pass a node's report that it cannot read a log file, because the file may have had
  // matches.
  const bool is_read_error = !line.has_timestamp() && line.data().starts_with("swarmd: ");
  return IsWarning(line) || is_read_error ||
         Matches(base::BoundedTime(line.timestamp()).time_since_epoch().count(), line.data());
}

std::string_view LineFilter::SkipMismatches(std::string_view records) const {
  if (!patterns_ || !patterns_->of_records || !patterns_->of_records->ok()) return records;
  re2::StringPiece found;
  if (!patterns_->of_records->Match({records.data(), records.size()}, 0, records.size(),
                                    RE2::UNANCHORED, &found, 1))
    return {};
  const auto at = static_cast<std::size_t>(found.data() - records.data());
  return records.substr(records.substr(0, at).rfind('\n') + 1);
}

}  // namespace swarm::task_output
