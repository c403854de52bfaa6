using System.Globalization;
using Moldau.Registry.State;
using Moldau.Registry.Storage;
using Moldau.Schemas;
using Moldau.Schemas.Avro;
using Moldau.Schemas.Protobuf;

namespace Moldau.Registry.Rest;

/// <summary>Handles <c>/schemas</c>.</summary>
internal sealed class SchemaRoutes(RequestScope scope, RequestTarget target, RegistryRequest request)
{
    /// <exception cref="RegistryException">The request is refused.</exception>
    public string Handle()
    {
        if (request.Method != "GET")
            throw RegistryException.MethodNotAllowed();
        return target.Path switch
        {
            [_] => List(),
            [_, "types"] => """["JSON","PROTOBUF","AVRO"]""",
            [_, "ids", var id] => WriteSchema(Find(id)),
            [_, "ids", var id, "schema"] => Format(scope, target, Find(id)),
            [_, "ids", var id, "subjects"] => JsonObjectText.TextsOf(
                target.Page(ListVersions(id).Select(static entry => entry.Subject.FullName).Distinct())
            ),
            [_, "ids", var id, "versions"] => JsonObjectText.ArrayOf(
                target
                    .Page(ListVersions(id))
                    .Select(static entry =>
                        new JsonObjectText().Add("subject", entry.Subject.FullName).Add("version", entry.Version).ToString()
                    )
            ),
            [_, "guids", var guid] => EntryText.WriteSchema(
                FindGlobal(guid)[0],
                Format(scope, target, FindGlobal(guid)[0]),
                isNamed: false,
                lastId: null,
                IsQualified(target)
            ),
            [_, "guids", var guid, "ids"] => JsonObjectText.ArrayOf(
                FindGlobal(guid)
                    .Select(static entry => new JsonObjectText().Add("context", entry.Subject.Context).Add("id", entry.Id).ToString())
            ),
            _ => throw RegistryException.NotFound(),
        };
    }

    /// <summary>Returns the text of a schema in the format that the query asks for. As in Confluent's registry, unknown formats mean the default.</summary>
    /// <exception cref="RegistryException">The query asks for something that this registry cannot tell about the schema.</exception>
    public static string Format(RequestScope scope, RequestTarget target, SchemaEntry entry)
    {
        string? format = target.Text("format");
        return (format?.ToUpperInvariant(), entry.Content.Type) switch
        {
            ("RESOLVED", SchemaType.Avro) => ((ParsedAvroSchema)scope.Parser.Parse(entry).Schema).ResolvedText,
            ("SERIALIZED", SchemaType.Protobuf) => Convert.ToBase64String(
                ((ParsedProtoSchema)scope.Parser.Parse(entry).Schema).ToDescriptor()
            ),
            ("IGNORE_EXTENSIONS", SchemaType.Protobuf) => ProtoExtensions.Remove(scope.Parser.Parse(entry).Schema.Text),
            ("LOGICAL", _) => throw RegistryException.Unsupported($"format={format}", "leave it out"),
            _ => entry.Content.Text,
        };
    }

    /// <summary>Returns whether the query asks for references with the contexts of their subjects.</summary>
    public static bool IsQualified(RequestTarget target) => target.Text("referenceFormat") == "qualified";

    private string List()
    {
        // No subject has an association here, and only the lifecycle NONE asks for such subjects.
        bool isFiltered = (target.Text("resourceType") ?? target.Text("associationType") ?? target.Text("lifecycle")) is not null;
        if (isFiltered && !target.Texts("lifecycle").Contains("NONE"))
            return "[]";
        Func<SubjectName, bool> isWanted = target.SubjectFilter("");
        ILookup<SubjectName, string> aliases = ListAliases(isWanted).ToLookup(static each => each.Meant, static each => each.Alias);
        IEnumerable<SchemaEntry> entries = scope.State.AllVersions.Where(entry =>
            (isWanted(entry.Subject) || aliases.Contains(entry.Subject))
            && (!entry.IsDeleted || target.Flag("deleted"))
            && scope.MayRead(entry.Subject)
        );
        if (target.Flag("latestOnly"))
            entries = entries.GroupBy(static entry => entry.Subject).Select(static versions => versions.Last());
        if (target.Text("ruleType") is { Length: > 0 } type)
            entries = entries.Where(entry => ContractText.HasRule(entry.Content.RuleSet, type));
        return JsonObjectText.ArrayOf(target.Page(entries).Select(entry => EntryText.Write(entry, aliases: [.. aliases[entry.Subject]])));
    }

    private IEnumerable<(SubjectName Meant, string Alias)> ListAliases(Func<SubjectName, bool> isWanted) =>
        from config in target.Flag("aliases") ? scope.State.Settings.Configs.AsEnumerable() : []
        let subject = SubjectName.Parse(config.Key)
        let meant = config.Value.TextOf("alias")
        where meant is { Length: > 0 } && isWanted(subject) && scope.MayRead(subject)
        select (subject.Find(meant!), config.Key);

    private string WriteSchema(SchemaEntry entry) =>
        EntryText.WriteSchema(
            entry,
            Format(scope, target, entry),
            isNamed: true,
            target.Flag("fetchMaxId") ? scope.State.Schemas.LastId(entry.Subject.Context) : null,
            IsQualified(target),
            TagFields.Find(scope, target, entry)
        );

    private SchemaEntry Find(string id) => FindReadable(id) is [var entry, ..] ? entry : throw RegistryException.SchemaNotFound(id);

    private IEnumerable<SchemaEntry> ListVersions(string id) =>
        FindReadable(id) is { Count: > 0 } entries
            ? entries
                .Where(entry => !entry.IsDeleted || target.Flag("deleted"))
                .OrderBy(static entry => entry.Subject.FullName, StringComparer.Ordinal)
            : throw RegistryException.SchemaNotFound();

    private IReadOnlyList<SchemaEntry> FindReadable(string id) => Readable(FindAll(id), id);

    // A schema is as secret as the least secret of its subjects.
    private SchemaEntry[] Readable(IReadOnlyCollection<SchemaEntry> entries, string id)
    {
        SchemaEntry[] readable = [.. entries.Where(entry => scope.MayRead(entry.Subject))];
        return readable.Length > 0 || entries.Count == 0
            ? readable
            : throw RegistryException.Forbidden(
                $"You may read none of the topics that use schema {id}. A permission for one of them is enough."
            );
    }

    // The subject of the query tells the context; without one, a schema of the subject in any context is meant.
    private IReadOnlyList<SchemaEntry> FindAll(string text)
    {
        if (!int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int id))
            throw RegistryException.NotFound();
        SubjectName subject = target.SubjectIn("subject");
        IReadOnlyList<SchemaEntry> entries = scope.State.Schemas.Find(subject.Context, id);
        if (subject.IsContext || !subject.IsDefaultContext || entries.Any(entry => entry.Subject == subject))
            return entries;
        return scope
            .State.Contexts.Select(context => scope.State.Schemas.Find(context, id))
            .FirstOrDefault(others => others.Any(entry => entry.Subject.Name == subject.Name))
            ?? entries;
    }

    private SchemaEntry[] FindGlobal(string guid)
    {
        SchemaEntry[] found =
        [
            .. from context in scope.State.Contexts.Prepend(SubjectName.DefaultContext)
            let id = scope.State.Schemas.FindId(context, guid)
            where id is not null
            from entry in scope.State.Schemas.Find(context, id.Value)
            select entry,
        ];
        return found.Length > 0
            ? [.. Readable(found, guid).DistinctBy(static entry => entry.Subject.Context)]
            : throw RegistryException.SchemaNotFound(guid);
    }
}
