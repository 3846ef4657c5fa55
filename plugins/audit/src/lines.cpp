#include "lines.h"

#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <vector>

#include "field_changes.h"
#include "kit/caller.h"
#include "shares.h"
#include "swarm/times.h"
#include "text/json.h"

namespace swarm::audit {
namespace {

// An escaped byte takes at most six bytes. These sizes keep a line below kLongestLine.
constexpr std::size_t kLongestName = 128;
constexpr std::size_t kLongestValue = 256;
constexpr std::size_t kLongestMessage = 512;
constexpr std::size_t kRoomForChanges = 4096;
constexpr std::size_t kLongestEssentialValue = 8192;
// The space reserved for the end of the list, `more_changes` and the end of the line.
constexpr std::size_t kRoomForEnd = 32;
constexpr std::size_t kWholeSeconds = std::string_view("2030-01-31T12:00:00").size();

void AppendCut(std::string_view value, std::size_t longest, std::string* out) {
  if (value.size() <= longest) return text::AppendString(value, *out);
  while (longest > 0 && (static_cast<unsigned char>(value[longest]) & 0xc0) == 0x80) --longest;
  text::AppendString(std::string(value.substr(0, longest)) + "...", *out);
}

// `key` is written as `,"name":`. An empty value is left out.
void AppendField(std::string_view key, std::string_view value, std::size_t longest,
                 std::string* out) {
  if (value.empty()) return;
  out->append(key);
  AppendCut(value, longest, out);
}

// Appends nothing and returns false if `out` would grow beyond `limit`.
bool AppendChange(const api::FieldChange& change, bool first, std::size_t longest,
                  std::size_t limit, std::string* out) {
  const std::size_t size = out->size();
  out->append(first ? R"(,"changes":[{"field":)" : R"(,{"field":)");
  AppendCut(change.field(), kLongestName, out);
  AppendField(R"(,"old_value":)", change.old_value(), longest, out);
  AppendField(R"(,"new_value":)", change.new_value(), longest, out);
  out->push_back('}');
  if (out->size() <= limit) return true;
  out->resize(size);
  return false;
}

// Appends an essential change, such as of the image, privileges or mounts (see IsEssential). Its
// values are truncated only if they do not fit even as the first change of a line.
bool AppendEssential(const api::FieldChange& change, bool first, std::size_t limit,
                     std::string* out) {
  for (std::size_t longest = kLongestEssentialValue; longest > 0; longest /= 2) {
    if (AppendChange(change, first, longest, limit, out)) return true;
    if (!first) break;
  }
  return false;
}

// Returns a value's text between the quotes, still escaped. `key` has the form `"name":"`, which
// cannot occur inside a value, where quotes are escaped.
std::string_view RawValue(std::string_view line, std::string_view key) {
  const std::size_t at = line.find(key);
  if (at == std::string_view::npos) return {};
  line.remove_prefix(at + key.size());
  std::size_t end = 0;
  while (end < line.size() && line[end] != '"') end += line[end] == '\\' ? 2 : 1;
  return line.substr(0, end);
}

void EscapeInPlace(std::string* value) {
  std::string quoted;
  AppendCut(*value, kLongestName, &quoted);
  *value = quoted.substr(1, quoted.size() - 2);
}

// Appends the record's fields other than its changes. Returns the size up to which `out` may grow
// before the line must be closed.
std::size_t BeginLine(const api::AuditRecord& record, std::string_view message, std::string* out) {
  const std::size_t limit = out->size() + kLongestLine - kRoomForEnd;
  out->append(R"({"time":)");
  if (!text::AppendTime(record.time().seconds(), record.time().nanos(), *out)) out->append("null");
  AppendField(R"(,"node":)", record.node(), kLongestName, out);
  AppendField(R"(,"user_kind":)", record.user_kind(), kLongestName, out);
  AppendField(R"(,"user":)", record.user(), kLongestName, out);
  AppendField(R"(,"from":)", record.from(), kLongestName, out);
  AppendField(R"(,"via":)", record.via(), kLongestName, out);
  AppendField(R"(,"method":)", record.method(), kLongestName, out);
  AppendField(R"(,"kind":)", record.kind(), kLongestName, out);
  AppendField(R"(,"id":)", record.id(), kLongestName, out);
  AppendField(R"(,"name":)", record.name(), kLongestName, out);
  AppendField(R"(,"stack":)", record.stack(), kLongestName, out);
  AppendField(R"(,"outcome":)", record.outcome(), kLongestName, out);
  AppendField(R"(,"message":)", message, kLongestMessage, out);
  return limit;
}

}  // namespace

void AppendLine(const api::AuditRecord& record, std::string* out) {
  std::size_t limit = BeginLine(record, record.message(), out);
  int left = record.changes_size();
  bool first = true;  // the next change is the first of its line
  const auto count = [&] {
    first = false;
    --left;
  };
  std::vector<const api::FieldChange*> others;
  for (const api::FieldChange& change : record.changes()) {
    if (!IsEssential(change.field())) {
      others.push_back(&change);
    } else if (AppendEssential(change, first, limit, out)) {
      count();
    } else if (!first && record.outcome() == "ok") {
      out->append("]}\n");
      limit = BeginLine(record, "continued", out);
      first = true;
      if (AppendEssential(change, first, limit, out)) count();
    }
  }
  limit = std::min(limit, out->size() + kRoomForChanges);
  for (const api::FieldChange* change : others) {
    if (!AppendChange(*change, first, kLongestValue, limit, out)) break;
    count();
  }
  if (!first) out->push_back(']');
  if (left > 0) out->append(R"(,"more_changes":)").append(std::to_string(left));
  out->append("}\n");
}

std::string ShareOfLine(std::string_view line) {
  return ShareOf(RawValue(line, R"("user_kind":")"), RawValue(line, R"("user":")"));
}

std::optional<api::AuditRecord> ParseLine(std::string_view line) {
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  api::AuditRecord record;
  if (line.size() > kLongestLine ||
      !google::protobuf::util::JsonStringToMessage({line.data(), line.size()}, &record, options)
           .ok()) {
    return std::nullopt;
  }
  return record;
}

LineFilter::LineFilter(const api::ListRecordsRequest& request) : wanted_(request) {
  for (std::string* value : {wanted_.mutable_user(), wanted_.mutable_stack(),
                             wanted_.mutable_object(), wanted_.mutable_kind()}) {
    EscapeInPlace(value);
  }
  if (request.has_since() && text::AppendTime(request.since().seconds(), 0, since_)) {
    since_ = since_.substr(1, kWholeSeconds);
  }
}

bool LineFilter::MatchesUser(std::string_view line) const {
  const std::string_view kind = RawValue(line, R"("user_kind":")");
  const std::string_view name = RawValue(line, R"("user":")");
  const std::string_view wanted = wanted_.user();
  return wanted == name || wanted == kind ||
         (wanted.size() == kind.size() + 1 + name.size() && wanted.starts_with(kind) &&
          wanted[kind.size()] == ':' && wanted.ends_with(name));
}

bool LineFilter::MatchesObject(std::string_view line) const {
  constexpr std::size_t kShortestPrefix = 4;
  const std::string_view wanted = wanted_.object();
  if (line.find(wanted) == std::string_view::npos) return false;
  const std::string_view id = RawValue(line, R"("id":")");
  const std::string_view name = RawValue(line, R"("name":")");
  return name == wanted || id == wanted ||
         (wanted.size() >= kShortestPrefix && id.starts_with(wanted)) ||
         (RawValue(line, R"("kind":")") == "task" && name.substr(0, name.rfind('.')) == wanted);
}

bool LineFilter::Matches(std::string_view line) const {
  if (!since_.empty() && RawValue(line, R"("time":")").substr(0, kWholeSeconds) < since_) {
    return false;
  }
  if (!wanted_.object().empty() && !MatchesObject(line)) return false;
  if (!wanted_.user().empty() && !MatchesUser(line)) return false;
  if (!wanted_.kind().empty() && RawValue(line, R"("kind":")") != wanted_.kind()) return false;
  const std::string_view outcome = RawValue(line, R"("outcome":")");
  if (wanted_.refused() && outcome != "refused" && outcome != kLost) return false;
  if (wanted_.changes() && outcome != "ok") return false;
  if (!wanted_.stack().empty() && RawValue(line, R"("stack":")") != wanted_.stack()) return false;
  return wanted_.visible_stacks().empty() || IsVisible(line);
}

// An image belongs to no stack, but the name of a grant's image begins with a stack's name. This
// match may be too wide, so the plugin `access` later removes the records of other grants.
bool LineFilter::IsVisible(std::string_view line) const {
  const std::string_view stack = RawValue(line, R"("stack":")");
  const bool image = stack.empty() && RawValue(line, R"("kind":")") == "image" &&
                     RawValue(line, R"("user_kind":")") == "grant";
  std::string_view name = image ? RawValue(line, R"("name":")") : "";
  name.remove_prefix(name.rfind('/') + 1);  // drop a prefix such as "docker.io/library/"
  return std::ranges::any_of(wanted_.visible_stacks(), [&](const std::string& pattern) {
    if (image) return access::MatchesStack(pattern + "*", name);
    return !stack.empty() && access::MatchesStack(pattern, stack);
  });
}

std::optional<api::AuditRecord> LineFilter::Read(std::string_view line) const {
  auto record = Matches(line) ? ParseLine(line) : std::nullopt;
  const auto order = [](const auto& time) { return std::pair(time.seconds(), time.nanos()); };
  if (record && order(record->time()) < order(wanted_.since())) record.reset();
  return record;
}

bool IsWholeLine(std::string_view line) {
  return line.starts_with(R"({"time":")") && line.ends_with('}') && line.size() < kLongestLine;
}

WallTime TimeOfLine(std::string_view line) {
  google::protobuf::Timestamp time;
  const bool valid = google::protobuf::util::TimeUtil::FromString(
      std::string(RawValue(line, R"("time":")")), &time);
  return valid ? ToWallTime(time) : WallTime();
}

}  // namespace swarm::audit
