#include "field_changes.h"

#include <absl/strings/str_cat.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/duration.pb.h>

#include <algorithm>
#include <map>
#include <utility>

#include "gotext/gotext.h"
#include "swarm/times.h"

namespace swarm::audit {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using Pairs = std::map<std::string, std::string>;

struct Difference {
  std::string field;
  std::string before;  // empty: not set
  std::string after;
  bool secret = false;
};
using Differences = std::vector<Difference>;

// Options of drivers and of external authorities often hold passwords, and so may a URL.
bool IsSecret(const FieldDescriptor& field) {
  const std::string& name = field.name();
  return field.type() == FieldDescriptor::TYPE_BYTES || name == "env" || name == "registry_auth" ||
         name == "token" || name == "url" || (name == "options" && field.is_map());
}

// `index` is -1 unless the field is repeated.
std::string ScalarText(const Message& m, const FieldDescriptor* f, int index) {
  const google::protobuf::Reflection& r = *m.GetReflection();
  const bool one = index < 0;
  switch (f->cpp_type()) {
    case FieldDescriptor::CPPTYPE_STRING:
      return one ? r.GetString(m, f) : r.GetRepeatedString(m, f, index);
    case FieldDescriptor::CPPTYPE_BOOL:
      return (one ? r.GetBool(m, f) : r.GetRepeatedBool(m, f, index)) ? "true" : "false";
    case FieldDescriptor::CPPTYPE_INT32:
      return absl::StrCat(one ? r.GetInt32(m, f) : r.GetRepeatedInt32(m, f, index));
    case FieldDescriptor::CPPTYPE_INT64:
      return absl::StrCat(one ? r.GetInt64(m, f) : r.GetRepeatedInt64(m, f, index));
    case FieldDescriptor::CPPTYPE_UINT32:
      return absl::StrCat(one ? r.GetUInt32(m, f) : r.GetRepeatedUInt32(m, f, index));
    case FieldDescriptor::CPPTYPE_UINT64:
      return absl::StrCat(one ? r.GetUInt64(m, f) : r.GetRepeatedUInt64(m, f, index));
    case FieldDescriptor::CPPTYPE_FLOAT:
      return absl::StrCat(one ? r.GetFloat(m, f) : r.GetRepeatedFloat(m, f, index));
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return absl::StrCat(one ? r.GetDouble(m, f) : r.GetRepeatedDouble(m, f, index));
    case FieldDescriptor::CPPTYPE_ENUM: {
      const int number = one ? r.GetEnumValue(m, f) : r.GetRepeatedEnumValue(m, f, index);
      const auto* value = f->enum_type()->FindValueByNumber(number);
      return value != nullptr ? value->name() : absl::StrCat(number);
    }
    case FieldDescriptor::CPPTYPE_MESSAGE:
      break;
  }
  return {};
}

int SizeOf(const Message* m, const FieldDescriptor* f) {
  return m == nullptr ? 0 : m->GetReflection()->FieldSize(*m, f);
}

const Message* ChildOf(const Message* m, const FieldDescriptor* f) {
  if (m == nullptr || !m->GetReflection()->HasField(*m, f)) return nullptr;
  return &m->GetReflection()->GetMessage(*m, f);
}

// The entries of a map, or of a list of NAME=VALUE.
Pairs PairsOf(const Message* m, const FieldDescriptor* f) {
  Pairs out;
  for (int i = 0; i < SizeOf(m, f); ++i) {
    if (f->is_map()) {
      const Message& entry = m->GetReflection()->GetRepeatedMessage(*m, f, i);
      out[ScalarText(entry, f->message_type()->map_key(), -1)] =
          ScalarText(entry, f->message_type()->map_value(), -1);
    } else {
      const std::string text = ScalarText(*m, f, i);
      const std::size_t end = std::min(text.find('='), text.size());
      out[text.substr(0, end)] = text.substr(std::min(end + 1, text.size()));
    }
  }
  // An empty text would mean that the entry is absent.
  for (auto& [key, value] : out) {
    if (value.empty()) value = "\"\"";
  }
  return out;
}

// Either message may be null, which stands for an absent one.
class Comparison {
 public:
  void Messages(const Message* a, const Message* b, const std::string& prefix) {
    std::vector<const FieldDescriptor*> fields;
    std::vector<const FieldDescriptor*> of_b;
    if (a != nullptr) a->GetReflection()->ListFields(*a, &fields);
    if (b != nullptr) b->GetReflection()->ListFields(*b, &of_b);
    for (const FieldDescriptor* field : of_b) {
      if (std::ranges::find(fields, field) == fields.end()) fields.push_back(field);
    }
    for (const FieldDescriptor* field : fields) Field(a, b, field, prefix + field->name());
  }

  Differences found;

 private:
  void Note(const std::string& name, std::string before, std::string after, bool secret) {
    if (before != after) found.push_back({name, std::move(before), std::move(after), secret});
  }

  void Field(const Message* a, const Message* b, const FieldDescriptor* f,
             const std::string& name) {
    const bool messages = f->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE;
    if (f->is_map() || (f->is_repeated() && f->name() == "env")) {
      Entries(PairsOf(a, f), PairsOf(b, f), name, IsSecret(*f));
    } else if (!messages) {
      Note(name, Scalars(a, f), Scalars(b, f), IsSecret(*f));
    } else if (f->is_repeated()) {
      Elements(a, b, f, name);
    } else {
      Children(ChildOf(a, f), ChildOf(b, f), name);
    }
  }

  static std::string Scalars(const Message* m, const FieldDescriptor* f) {
    if (m == nullptr) return {};
    if (!f->is_repeated()) return ScalarText(*m, f, -1);
    std::string out;
    for (int i = 0; i < SizeOf(m, f); ++i) {
      const std::string word = ScalarText(*m, f, i);
      const bool plain = !word.empty() && word.find_first_of(" \"") == std::string::npos;
      absl::StrAppend(&out, i == 0 ? "" : " ", plain ? word : gotext::Quote(word));
    }
    return out;
  }

  void Entries(Pairs before, Pairs after, const std::string& name, bool secret) {
    for (const auto& [key, value] : after) before.try_emplace(key);
    for (auto& [key, value] : before) {
      Note(absl::StrCat(name, ".", key), std::move(value), std::move(after[key]), secret);
    }
  }

  void Children(const Message* a, const Message* b, const std::string& name) {
    using Time = google::protobuf::Duration;
    if ((a != nullptr ? a : b)->GetDescriptor() == Time::descriptor()) {
      const auto text = [](const Message* m) {
        return m == nullptr ? "" : gotext::FormatDuration(ToDuration(static_cast<const Time&>(*m)));
      };
      return Note(name, text(a), text(b), false);
    }
    const std::size_t count = found.size();
    Messages(a, b, name + ".");
    // A message without fields can mean something, as the mode `global` does.
    if (found.size() == count) {
      Note(name, a != nullptr ? "{}" : "", b != nullptr ? "{}" : "", false);
    }
  }

  // Each element that has gone or come is one difference. Their order is not compared.
  void Elements(const Message* a, const Message* b, const FieldDescriptor* f,
                const std::string& name) {
    const Pairs before = ElementsOf(a, f);
    const Pairs after = ElementsOf(b, f);
    for (const auto& [whole, shown] : before) {
      if (!after.contains(whole)) Note(name, shown, "", false);
    }
    for (const auto& [whole, shown] : after) {
      if (!before.contains(whole)) Note(name, "", shown, false);
    }
  }

  // From each element's complete text to the one that may be shown.
  static Pairs ElementsOf(const Message* m, const FieldDescriptor* f) {
    Pairs out;
    for (int i = 0; i < SizeOf(m, f); ++i) {
      Comparison element;
      element.Messages(nullptr, &m->GetReflection()->GetRepeatedMessage(*m, f, i), "");
      std::string whole;
      std::string shown;
      for (const Difference& part : element.found) {
        absl::StrAppend(&whole, " ", part.field, "=", part.after);
        absl::StrAppend(&shown, shown.empty() ? "" : " ", part.field, "=",
                        part.secret ? std::string(kHiddenValue) : part.after);
      }
      out[whole] = shown.empty() ? "{}" : shown;
    }
    return out;
  }
};

void CollectSecrets(const Message& m, std::vector<std::string>* out) {
  const google::protobuf::Reflection& reflection = *m.GetReflection();
  std::vector<const FieldDescriptor*> fields;
  reflection.ListFields(m, &fields);
  for (const FieldDescriptor* f : fields) {
    const bool messages = f->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE;
    if (IsSecret(*f) && f->is_repeated()) {
      for (auto& [key, value] : PairsOf(&m, f)) out->push_back(std::move(value));
    } else if (IsSecret(*f)) {
      out->push_back(ScalarText(m, f, -1));
    } else if (messages && f->is_repeated()) {
      for (int i = 0; i < SizeOf(&m, f); ++i) {
        CollectSecrets(reflection.GetRepeatedMessage(m, f, i), out);
      }
    } else if (messages) {
      CollectSecrets(reflection.GetMessage(m, f), out);
    }
  }
}

}  // namespace

void AddChanges(const Message* before, const Message& after, const std::string& prefix,
                api::AuditRecord* record) {
  Comparison comparison;
  comparison.Messages(before, &after, prefix);
  for (Difference& difference : comparison.found) {
    const auto shown = [&difference](std::string& value) {
      return difference.secret && !value.empty() ? std::string(kHiddenValue) : std::move(value);
    };
    api::FieldChange* change = record->add_changes();
    change->set_field(std::move(difference.field));
    change->set_old_value(shown(difference.before));
    change->set_new_value(shown(difference.after));
  }
}

std::vector<std::string> SecretValues(const Message& message) {
  std::vector<std::string> out;
  CollectSecrets(message, &out);
  return out;
}

}  // namespace swarm::audit
