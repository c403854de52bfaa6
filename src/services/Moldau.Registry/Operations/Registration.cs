using Moldau.Registry.State;
using Moldau.Registry.Storage;
using Moldau.Schemas.Compatibility;

namespace Moldau.Registry.Operations;

/// <summary>Represents a request to register a schema.</summary>
/// <param name="Content">The schema.</param>
/// <param name="Version">The version that it shall have; 0 for the next one, -1 to compare with the latest one only.</param>
/// <param name="Id">The id that it shall have, from another registry; -1 for any.</param>
/// <param name="PropagatesTags">Whether it shall take over the tags of the latest version.</param>
internal sealed record RegistrationRequest(SchemaContent Content, int Version, int Id, bool PropagatesTags = false);

/// <summary>Registers schemas.</summary>
internal sealed class Registration(RequestScope scope)
{
    private readonly SchemaSearch search = new(scope);

    /// <summary>Registers a schema, or returns the version that has it already.</summary>
    /// <param name="isForced">Whether to skip the comparison with earlier versions.</param>
    /// <exception cref="RegistryException">The schema is invalid, incompatible or not permitted.</exception>
    public SchemaEntry Register(SubjectName subject, RegistrationRequest request, bool isNormal, bool isForced)
    {
        SettingTable config = scope.ConfigOf(subject);
        RuleCheck.Check(request.Content.RuleSet, config);
        isNormal |= config.IsTrue("normalize");
        if (FindExisting(subject, request, isNormal) is { } existing)
            return existing;
        CheckMode(subject, request);
        IReadOnlyCollection<SchemaEntry> versions = scope.State.VersionsOf(subject);
        SchemaEntry[] active = [.. versions.Where(static entry => !entry.IsDeleted)];
        bool isImport = scope.ModeOf(subject) is ModeNames.Import or ModeNames.Forward;
        int next = versions.Count == 0 ? 1 : versions.Last().Version + 1;
        SchemaContent content = isImport ? request.Content : Complete(config, request, active.LastOrDefault(), next);
        SizedSchema schema = isImport ? scope.Parser.Parse(subject, content) : scope.Parser.ParseNew(subject, content, config);
        if (isNormal && !isImport)
            schema = scope.Parser.Normalize(schema);
        content = search.Complete(subject, content) with { Text = schema.Schema.Text, TypeName = content.TypeName.ToUpperInvariant() };
        int? knownId = scope.State.Schemas.FindId(subject.Context, content);
        if (request.Version == 0 && Array.FindLast(active, entry => IsMatch(entry, schema, content, request.Id)) is { } same)
            return same;
        // Skipping the comparison is the same as setting the level NONE.
        if (isForced)
            scope.Check(RegistryOperation.Configure, subject);
        if (!isImport && !isForced)
            CheckCompatibility(subject, config, schema, content.Metadata, active);
        if (request.Version > 0 && request.Version != next && !isImport)
            throw RegistryException.InvalidSchema("Version is not one more than previous version");
        int version = request.Version > 0 ? request.Version : next;
        int id = request.Id >= 0 ? CheckId(subject, content, request.Id) : knownId ?? scope.State.Schemas.NextId(subject.Context);
        // Records with the former id could not be read any more, and references to the version would mean another schema.
        if (scope.State.Find(subject, version) is { } taken && taken.Id != id)
            throw RegistryException.NotPermitted(
                $"Version {version} of subject {subject} has the id {taken.Id}, and cannot get the id {id}. "
                    + "Import the schema as another version, or delete this one permanently first."
            );
        SchemaEntry entry = new(subject, version, id, content, IsDeleted: false);
        Write(entry, versions);
        return entry;
    }

    /// <summary>Returns the problems of a schema with earlier versions; nothing if there are none.</summary>
    /// <param name="metadata">The metadata of the schema. A configuration can have only versions compared that share a property of it.</param>
    public IReadOnlyList<string> FindProblems(SettingTable config, SizedSchema schema, string? metadata, SchemaEntry[] versions)
    {
        bool isValidated = config.IsTrue("validateFields");
        IEnumerable<string> problems = isValidated
            ? ReservedFields.FindProblems(schema.Schema, metadata, versions.LastOrDefault()?.Content.Metadata)
            : [];
        if (config.TextOf("compatibilityGroup") is { } group)
        {
            string? value = ContractText.PropertyOf(metadata, group);
            versions = [.. versions.Where(entry => ContractText.PropertyOf(entry.Content.Metadata, group) == value)];
        }

        CompatibilityLevel level = scope.LevelOf(config);
        bool isLenient = string.Equals(config.TextOf("compatibilityPolicy"), "LENIENT", StringComparison.OrdinalIgnoreCase);
        string[] found = [.. problems, .. Compare(level, schema, versions, isLenient)];
        return found.Length == 0
            ? found
            : [.. found, $"{{validateFields: '{(isValidated ? "true" : "false")}', compatibility: '{LevelNames.NameOf(level)}'}}"];
    }

    // One version after the other, so that only those are parsed that the level needs.
    private IReadOnlyList<string> Compare(CompatibilityLevel level, SizedSchema schema, SchemaEntry[] versions, bool isLenient)
    {
        int count = level switch
        {
            CompatibilityLevel.None => 0,
            CompatibilityLevel.Backward or CompatibilityLevel.Forward or CompatibilityLevel.Full => 1,
            _ => versions.Length,
        };
        foreach (SchemaEntry entry in Enumerable.Reverse(versions).Take(count))
        {
            IReadOnlyList<string> problems = scope.Once(("compare", schema, entry, level, isLenient), schema.Size, () =>
                CompatibilityCheck.FindProblems(
                    level,
                    schema.Schema,
                    [new SchemaVersion(entry.Version, scope.Parser.Parse(entry).Schema)],
                    isLenient
                )
            );
            if (problems.Count > 0)
                return problems;
        }

        return [];
    }

    private SchemaEntry? FindExisting(SubjectName subject, RegistrationRequest request, bool isNormal)
    {
        if (search.Find(subject, request.Content, isNormal, includeDeleted: false) is not { } existing)
            return null;
        bool hasId = request.Id < 0 || request.Id == existing.Id;
        return hasId && (request.Version <= 0 || request.Version == existing.Version) ? existing : null;
    }

    private void CheckMode(SubjectName subject, RegistrationRequest request)
    {
        scope.CheckWritable(subject);
        string mode = scope.ModeOf(subject);
        string place = $"Subject {subject} in context {subject.ContextPrefix}";
        if (request.Id >= 0 && mode is not (ModeNames.Import or ModeNames.Forward))
            throw RegistryException.NotPermitted($"{place} is not in import mode");
        if (request.Id < 0 && mode != ModeNames.ReadWrite)
            throw RegistryException.NotPermitted($"{place} is not in read-write mode");
    }

    // Without a text, a registration changes the metadata or the rules of the latest version. The configuration can add others.
    private SchemaContent Complete(SettingTable config, RegistrationRequest request, SchemaEntry? latest, int version)
    {
        SchemaContent content = request.Content;
        if (string.IsNullOrWhiteSpace(content.Text))
        {
            if (latest is null)
                throw RegistryException.InvalidSchema("Empty schema");
            content = latest.Content with { Metadata = content.Metadata, RuleSet = content.RuleSet };
        }

        if (latest is not null)
            content = SchemaSearch.Inherit(request.PropagatesTags ? new TagChange(scope).Propagate(latest, content) : content, latest);
        string? metadata = ContractText.Merge(config.ObjectOf("defaultMetadata"), content.Metadata);
        string? rules = ContractText.Merge(config.ObjectOf("defaultRuleSet"), content.RuleSet);
        return content with
        {
            Metadata = ContractText.SetVersion(
                ContractText.Merge(metadata, config.ObjectOf("overrideMetadata")),
                version,
                isAsked: request.Version != 0
            ),
            RuleSet = ContractText.Merge(rules, config.ObjectOf("overrideRuleSet")),
        };
    }

    private bool IsMatch(SchemaEntry entry, SizedSchema schema, SchemaContent content, int id) =>
        (id < 0 || id == entry.Id) && (entry.Content.Equals(content) || search.IsSame(schema, content, entry));

    private void CheckCompatibility(SubjectName subject, SettingTable config, SizedSchema schema, string? metadata, SchemaEntry[] versions)
    {
        IReadOnlyList<string> problems = FindProblems(config, schema, metadata, versions);
        if (problems.Count > 0)
            throw RegistryException.Incompatible(subject, problems);
    }

    private int CheckId(SubjectName subject, SchemaContent content, int id) =>
        scope.State.Schemas.Find(subject.Context, id) is [var other, ..] && !other.Content.Equals(content)
            ? throw RegistryException.NotPermitted(
                $"Overwrite new schema with id {id} in context {subject.ContextPrefix} is not permitted."
            )
            : id;

    private void Write(SchemaEntry entry, IEnumerable<SchemaEntry> versions)
    {
        if (!entry.Subject.IsDefaultContext && !scope.State.Contexts.Contains(entry.Subject.Context))
            scope.Write(new RegistryKey(RegistryKeyType.Context, entry.Subject.Context), SettingFormat.WriteContext(entry.Subject.Context));
        // The new version takes the place of deleted ones with the same schema, unless others still refer to them.
        foreach (SchemaEntry deleted in versions)
        {
            if (
                deleted.IsDeleted
                && deleted.Id == entry.Id
                && deleted.Version < entry.Version
                && !scope.State.Schemas.FindUsers(deleted.Subject, deleted.Version, includeDeleted: true).Any()
            )
                scope.Delete(deleted.Key);
        }

        scope.Write(entry.Key, SchemaFormat.Write(entry));
    }
}
