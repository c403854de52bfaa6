using Moldau.Schemas.Compatibility;

namespace Moldau.Schemas.Protobuf;

/// <summary>
/// Finds the changes after which a schema misreads data of an earlier one, by the rules of Confluent's registry, whose messages it uses.
/// </summary>
internal sealed class ProtoComparison(ProtoTypeTable oldTypes, ProtoTypeTable newTypes)
{
    private readonly List<SchemaDifference> found = [];
    private readonly HashSet<(ProtoMessage, ProtoMessage)> compared = [];
    private readonly SchemaBudget steps = SchemaBudget.ForComparison();

    public List<SchemaDifference> Compare(ProtoFile old, ProtoFile changed)
    {
        if ((old.Package ?? "") != (changed.Package ?? ""))
            Add("PACKAGE_CHANGED", "");
        CompareMessages((old.Messages, old.Groups), changed.Messages.Concat(changed.Groups), "", oldTypes.Package, newTypes.Package);
        return found;
    }

    // The message of a group counts as declared, since the text of a descriptor can declare it. It may be removed with its field.
    private void CompareMessages(
        (List<ProtoMessage> Declared, IEnumerable<ProtoMessage> Groups) old,
        IEnumerable<ProtoMessage> changed,
        string path,
        string oldScope,
        string newScope
    )
    {
        Dictionary<string, ProtoMessage> byName = changed.ToDictionary(static message => message.Name, StringComparer.Ordinal);
        steps.Spend(old.Declared.Count + byName.Count);
        foreach (ProtoMessage message in old.Declared.Concat(old.Groups.Where(group => byName.ContainsKey(group.Name))))
        {
            string place = Join(path, message.Name);
            if (byName.TryGetValue(message.Name, out ProtoMessage? other))
                CompareMessage(
                    message,
                    other,
                    place,
                    ProtoTypeTable.Join(oldScope, message.Name),
                    ProtoTypeTable.Join(newScope, message.Name)
                );
            else if (!message.IsMapEntry)
                Add("MESSAGE_REMOVED", place);
        }
    }

    private void CompareMessage(ProtoMessage old, ProtoMessage changed, string path, string oldScope, string newScope)
    {
        // Messages can contain themselves.
        if (!compared.Add((old, changed)) || found.Count >= SchemaLimits.DifferencesMax)
            return;
        SchemaLimits.CheckStack();
        Dictionary<int, ProtoField> oldFields = old.AllFields.ToDictionary(static field => field.Number);
        Dictionary<int, ProtoField> newFields = changed.AllFields.ToDictionary(static field => field.Number);
        steps.Spend(SchemaLimits.PairSteps * (1L + oldFields.Count + newFields.Count + changed.OneOfs.Count));
        Dictionary<int, string> oldOneOfs = OneOfsOf(old);
        Dictionary<int, string> newOneOfs = OneOfsOf(changed);
        CompareOneOfs(changed, oldFields, oldOneOfs, path);
        // A oneof may be removed as a whole.
        HashSet<string> kept =
        [
            .. changed.OneOfs.Select(static oneOf => oneOf.Name),
            .. oldOneOfs.Where(entry => newFields.ContainsKey(entry.Key)).Select(static entry => entry.Value),
        ];
        foreach (int number in oldFields.Keys.Union(newFields.Keys).Order())
        {
            ProtoField? before = oldFields.GetValueOrDefault(number);
            ProtoField? after = newFields.GetValueOrDefault(number);
            if (after is null)
                CheckRemoved(before!, oldOneOfs.GetValueOrDefault(number), kept, path);
            else if (before is null)
                CheckAdded(after, path);
            else
                CompareField(
                    before,
                    after,
                    Join(path, newOneOfs.TryGetValue(number, out string? oneOf) ? $"{oneOf}/{number}" : $"{number}"),
                    oldScope,
                    newScope
                );
        }

        CompareMessages((old.Messages, old.Groups), changed.Messages.Concat(changed.Groups), path, oldScope, newScope);
    }

    private static Dictionary<int, string> OneOfsOf(ProtoMessage message) =>
        message.OneOfs.SelectMany(static oneOf => oneOf.Fields.Select(field => (field.Number, oneOf.Name))).ToDictionary();

    // Fields that were independent can no longer be set at the same time.
    private void CompareOneOfs(ProtoMessage changed, Dictionary<int, ProtoField> oldFields, Dictionary<int, string> oldOneOfs, string path)
    {
        foreach (ProtoOneOf oneOf in changed.OneOfs)
        {
            int[] known = [.. oneOf.Fields.Select(static field => field.Number).Where(oldFields.ContainsKey)];
            int independent = known.Count(number => !oldOneOfs.ContainsKey(number));
            int groups = independent + known.Where(oldOneOfs.ContainsKey).Select(number => oldOneOfs[number]).Distinct().Count();
            if (groups > 1)
                Add(independent > 1 ? "MULTIPLE_FIELDS_MOVED_TO_ONEOF" : "FIELD_MOVED_TO_EXISTING_ONEOF", Join(path, oneOf.Name));
        }
    }

    private void CheckRemoved(ProtoField field, string? oneOf, HashSet<string> keptOneOfs, string path)
    {
        if (oneOf is null)
        {
            if (field.Label == "required")
                Add("REQUIRED_FIELD_REMOVED", Join(path, $"{field.Number}"));
            return;
        }

        if (keptOneOfs.Contains(oneOf))
            Add("ONEOF_FIELD_REMOVED", Join(path, $"{oneOf}/{field.Number}"));
    }

    private void CheckAdded(ProtoField field, string path)
    {
        if (field.Label == "required")
            Add("REQUIRED_FIELD_ADDED", Join(path, $"{field.Number}"));
    }

    private void CompareField(ProtoField old, ProtoField changed, string path, string oldScope, string newScope) =>
        CompareTypes((old.Label, TypeOf(old), oldScope), (changed.Label, TypeOf(changed), newScope), path);

    private static string TypeOf(ProtoField field) => field.Group?.Name ?? field.Type;

    private void CompareTypes(
        (string? Label, string Type, string Scope) old,
        (string? Label, string Type, string Scope) changed,
        string path
    )
    {
        // An entry that is declared as a message can contain itself.
        SchemaLimits.CheckStack();
        steps.Spend(SchemaLimits.PairSteps);
        ProtoType? oldType = oldTypes.Find(old.Type, old.Scope);
        ProtoType? newType = newTypes.Find(changed.Type, changed.Scope);
        string oldName = oldType?.MapType ?? old.Type;
        string newName = newType?.MapType ?? changed.Type;
        bool isOldMap = ProtoTypeTable.TryGetMap(oldName, out string oldKey, out string oldValue);
        bool isNewMap = ProtoTypeTable.TryGetMap(newName, out string newKey, out string newValue);
        string? oldKind = isOldMap ? null : KindOf(oldName, oldType);
        string? newKind = isNewMap ? null : KindOf(newName, newType);
        if (isOldMap != isNewMap || (oldKind is null) != (newKind is null))
            Add("FIELD_KIND_CHANGED", path);
        else if (isOldMap)
        {
            CompareTypes((null, oldKey, old.Scope), (null, newKey, changed.Scope), path);
            CompareTypes((null, oldValue, old.Scope), (null, newValue, changed.Scope), path);
        }
        else if (oldKind is null)
            CompareMessageTypes(oldName, oldType, newName, newType, path);
        else if (oldKind != newKind)
            Add("FIELD_SCALAR_KIND_CHANGED", path);
        else if (old.Label is not null && changed.Label is not null && old.Label != changed.Label && oldKind != "text")
            Add("FIELD_NUMERIC_LABEL_CHANGED", path);
    }

    private void CompareMessageTypes(string oldName, ProtoType? old, string newName, ProtoType? changed, string path)
    {
        if (old is null || changed is null)
        {
            if (oldName != newName)
                Add("FIELD_NAMED_TYPE_CHANGED", path);
            return;
        }

        if (old.LocalName != changed.LocalName)
        {
            Add("FIELD_NAMED_TYPE_CHANGED", path);
            return;
        }

        // Those of the file itself are compared anyway.
        if (!old.IsImported && !changed.IsImported)
            return;
        int before = found.Count;
        CompareMessage(old.Message!, changed.Message!, old.LocalName.Replace('.', '/'), old.FullName, changed.FullName);
        if (found.Count > before)
            Add("FIELD_NAMED_TYPE_CHANGED", path);
    }

    /// <summary>Returns the group of types that have the same encoding; null for a message.</summary>
    private static string? KindOf(string name, ProtoType? type) =>
        type?.Enum is not null
            ? "integer"
            : name switch
            {
                "int32" or "int64" or "uint32" or "uint64" or "bool" => "integer",
                "sint32" or "sint64" => "signed",
                "string" or "bytes" => "text",
                "fixed32" or "sfixed32" => "fixed32",
                "fixed64" or "sfixed64" => "fixed64",
                "float" or "double" => name,
                _ => null,
            };

    private static string Join(string path, string segment) => path.Length == 0 ? segment : $"{path}/{segment}";

    private void Add(string kind, string path)
    {
        if (found.Count >= SchemaLimits.DifferencesMax)
            return;
        found.Add(
            new SchemaDifference(kind, $"#/{path}", (reader, writer) =>
                $"{{errorType:\"{kind}\", description:\"{Describe(kind, $"#/{path}", reader, writer)}\"}}"
            )
        );
    }

    private static string Describe(string kind, string path, string reader, string writer) =>
        kind switch
        {
            "PACKAGE_CHANGED" => $"The package at '{path}' in the {reader} schema does not match the package in the {writer} schema",
            "MESSAGE_REMOVED" => $"The {reader} schema is missing a MESSAGE type at path '{path}' in the {writer} schema",
            "FIELD_KIND_CHANGED" => $"The type of a field at path '{path}' in the {reader} schema does not match the {writer} schema",
            "FIELD_SCALAR_KIND_CHANGED" =>
                $"The kind of a SCALAR field at path '{path}' in the {reader} schema does not match its kind in the {writer} schema",
            "FIELD_NAMED_TYPE_CHANGED" =>
                $"The type of a MESSAGE field at path '{path}' in the {reader} schema does not match its type in the {writer} schema",
            "FIELD_NUMERIC_LABEL_CHANGED" =>
                $"The label for a NUMERIC field at path '{path}' in the {reader} schema does not match its label in the {writer} schema",
            "REQUIRED_FIELD_ADDED" => $"A required field  at path '{path}' in the {reader} schema is missing in the {writer} schema",
            "REQUIRED_FIELD_REMOVED" => $"The {reader} schema is missing a required field at path: '{path}' in the {writer} schema",
            "ONEOF_FIELD_REMOVED" => $"The {reader} schema is missing a oneof field at path '{path}' in the {writer} schema",
            "MULTIPLE_FIELDS_MOVED_TO_ONEOF" =>
                $"Multiple fields in the oneof at path '{path}' in the {reader} schema are outside a oneof in the {writer} schema",
            _ => $"A field in the oneof at path '{path}' in the {reader} schema is outside an existing oneof in the {writer} schema",
        };
}
