#include "fields/secret_fields.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <initializer_list>
#include <string_view>
#include <unordered_map>

#include "fields/options.h"

namespace swarm::fields {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

// The text fields of one message, grouped by their secrecy. Names are separated by spaces.
struct Row {
  std::string_view message;
  std::string_view shown;
  std::string_view secret = {};
  std::string_view login = {};
};

using Table = std::unordered_map<const FieldDescriptor*, Secrecy>;

void AddRows(std::string_view package, std::initializer_list<Row> rows, Table* table) {
  const auto* pool = google::protobuf::DescriptorPool::generated_pool();
  for (const Row& row : rows) {
    const auto add = [&](std::string_view names, Secrecy secrecy) {
      for (const auto name : absl::StrSplit(std::string(names), ' ', absl::SkipEmpty())) {
        const std::string path =
            absl::StrCat(std::string(package), ".", std::string(row.message), ".", name);
        (*table)[pool->FindFieldByName(path)] = secrecy;
      }
    };
    add(row.shown, Secrecy::kPublic);
    add(row.secret, Secrecy::kSecret);
    add(row.login, Secrecy::kLogin);
  }
}

// The options of drivers and of external CAs often hold passwords, and so may a URL.
Table MakeTable() {
  Table table;
  AddRows("google.protobuf", {{"Any", "type_url", "value"}}, &table);
  AddRows("docker.swarmkit.v1",
          {
              {"AcceptancePolicy.RoleAdmissionPolicy.Secret", "alg", "data"},
              {"Annotations", "labels"},
              {"CAConfig", "", "signing_ca_cert signing_ca_key"},
              {"ConfigReference", "config_name"},
              {"ConfigSpec", "", "data"},
              {"ContainerSpec",
               "image labels command args hostname dir user groups stop_signal hosts sysctls "
               "capability_add capability_drop",
               "env pull_options"},
              {"ContainerSpec.DNSConfig", "nameservers search options"},
              {"ContainerSpec.PullOptions", "", "", "registry_auth"},
              {"CreateExtensionRequest", "description"},
              {"CreateResourceRequest", "kind"},
              {"DiscreteGenericResource", "kind"},
              {"Driver", "", "options"},
              {"ExternalCA", "ca_cert", "url options"},
              {"FileTarget", "uid gid"},
              {"GenericRuntimeSpec", "kind", "payload"},
              {"HealthConfig", "test"},
              {"IPAMConfig", "subnet range gateway reserved"},
              {"IndexEntry", "key val"},
              {"IssueNodeCertificateRequest", "csr", "token"},
              {"ListClustersRequest.Filters", "names id_prefixes labels name_prefixes"},
              {"Mount", "source target"},
              {"Mount.TmpfsOptions", "options"},
              {"Mount.VolumeOptions", "labels subpath"},
              {"NamedGenericResource", "kind value"},
              {"NetworkAttachmentConfig", "target aliases addresses driver_attachment_opts"},
              {"NetworkSpec", "network"},
              {"Placement", "constraints"},
              {"Platform", "architecture os"},
              {"Privileges.CredentialSpec", "file registry config"},
              {"Privileges.SELinuxContext", "user role type level"},
              {"Privileges.SeccompOpts", "profile"},
              {"RaftMember", "addr"},
              {"RaftMemberStatus", "message"},
              {"SecretReference", "secret_name"},
              {"SecretSpec", "", "data"},
              {"SpreadOver", "spread_descriptor"},
              {"Topology", "segments"},
              {"VolumeAccessMode.MountVolume", "fs_type", "mount_flags"},
              {"VolumeSecret", "key secret"},
              {"VolumeSpec", "group"},
          },
          &table);
  AddRows("swarmd.v1",
          {
              {"CreateGrantRequest", "stacks csr allow disallow limits"},
              {"NodeVolume", "executor driver labels path warning", "options"},
              {"NodeVolume.Slot", "target"},
              {"RemoveImageRequest", "image"},
              {"TaskStreamRequest", "", "data"},
              {"TaskStreamRequest.Exec", "command user working_dir", "env"},
              {"TaskStreamRequest.Path", "path"},
              {"UpdateGrantRequest", "allow disallow limits"},
          },
          &table);
  return table;
}

bool HoldsText(const FieldDescriptor& field) {
  const FieldDescriptor* value = field.is_map() ? field.message_type()->map_value() : &field;
  return value->cpp_type() == FieldDescriptor::CPPTYPE_STRING;
}

std::vector<const FieldDescriptor*> SetFields(const Message& message) {
  std::vector<const FieldDescriptor*> fields;
  message.GetReflection()->ListFields(message, &fields);
  return fields;
}

// Returns the offset of the value in an entry of a list of strings.
std::size_t ValueOffset(const FieldDescriptor& field, const std::string& entry) {
  return IsListOfVariables(field) ? std::min(entry.find('='), entry.size()) + 1 : 0;
}

void CollectTexts(const Message& message, const FieldDescriptor* field,
                  std::vector<NamedValue>* out) {
  const auto& of = *message.GetReflection();
  if (!field->is_repeated()) return out->push_back({"", of.GetString(message, field)});
  for (int i = 0; i < of.FieldSize(message, field); ++i) {
    if (field->is_map()) {
      const Message& entry = of.GetRepeatedMessage(message, field, i);
      const FieldDescriptor* key = field->message_type()->map_key();
      const auto& of_entry = *entry.GetReflection();
      out->push_back({HoldsText(*key) ? of_entry.GetString(entry, key) : "",
                      of_entry.GetString(entry, field->message_type()->map_value())});
    } else {
      const std::string entry = of.GetRepeatedString(message, field, i);
      const std::size_t value = ValueOffset(*field, entry);
      out->push_back({entry.substr(0, value == 0 ? 0 : value - 1),
                      entry.substr(std::min(value, entry.size()))});
    }
  }
}

void Collect(const Message& message, std::vector<NamedValue>* out) {
  const auto& of = *message.GetReflection();
  for (const FieldDescriptor* field : SetFields(message)) {
    if (HoldsText(*field)) {
      if (IsSecret(*field) || field->type() == FieldDescriptor::TYPE_BYTES) {
        CollectTexts(message, field, out);
      }
    } else if (field->message_type() == nullptr || field->is_map()) {
      continue;
    } else if (field->is_repeated()) {
      for (int i = 0; i < of.FieldSize(message, field); ++i) {
        Collect(of.GetRepeatedMessage(message, field, i), out);
      }
    } else {
      Collect(of.GetMessage(message, field), out);
    }
  }
}

void Hide(Message* message, const FieldDescriptor* field, const std::string& substitute) {
  const auto& of = *message->GetReflection();
  if (!field->is_repeated() || !HoldsText(*field)) return of.ClearField(message, field);
  for (int i = 0; i < of.FieldSize(*message, field); ++i) {
    if (field->is_map()) {
      Message* entry = of.MutableRepeatedMessage(message, field, i);
      entry->GetReflection()->SetString(entry, field->message_type()->map_value(), substitute);
      continue;
    }
    const std::string entry = of.GetRepeatedString(*message, field, i);
    if (const std::size_t value = ValueOffset(*field, entry); value <= entry.size()) {
      of.SetRepeatedString(message, field, i, entry.substr(0, value) + substitute);
    }
  }
}

}  // namespace

Secrecy SecrecyOf(const FieldDescriptor& field) {
  static const Table table = MakeTable();
  if (const auto row = table.find(&field); row != table.end()) return row->second;
  const sdk::Field& options = OptionsOf(field);
  if (options.secret()) return Secrecy::kSecret;
  if (options.audited() || options.stack()) return Secrecy::kPublic;
  const std::string& name = field.name();
  const bool identifies = name == "name" || name == "id" || name.ends_with("_id");
  return identifies || !HoldsText(field) ? Secrecy::kPublic : Secrecy::kUnlisted;
}

std::vector<NamedValue> NamedSecretValues(const Message& message) {
  std::vector<NamedValue> out;
  Collect(message, &out);
  return out;
}

std::vector<std::string> SecretValues(const Message& message) {
  std::vector<std::string> out;
  for (NamedValue& secret : NamedSecretValues(message)) out.push_back(std::move(secret.value));
  return out;
}

void HideSecretValues(Message* message, const std::string& substitute) {
  const auto& of = *message->GetReflection();
  for (const FieldDescriptor* field : SetFields(*message)) {
    if (IsSecret(*field)) {
      Hide(message, field, substitute);
    } else if (field->message_type() == nullptr || field->is_map()) {
      continue;
    } else if (field->is_repeated()) {
      for (int i = 0; i < of.FieldSize(*message, field); ++i) {
        HideSecretValues(of.MutableRepeatedMessage(message, field, i), substitute);
      }
    } else {
      HideSecretValues(of.MutableMessage(message, field), substitute);
    }
  }
}

}  // namespace swarm::fields
