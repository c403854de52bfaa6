using System.Text.Json;
using Moldau.Registry.Operations;
using Moldau.Registry.State;
using Moldau.Registry.Storage;

namespace Moldau.Registry;

/// <summary>Specifies what is copied from another registry.</summary>
/// <param name="Selects">Tells the subjects, by their full names. Those that they refer to are copied too.</param>
/// <param name="SelectsAll">Whether the global configuration may follow too.</param>
/// <param name="IsReleased">Tells the topics whose subjects no longer follow. They only get versions for the sake of references.</param>
/// <param name="Access">What the importing user may do.</param>
public sealed record ImportScope(Predicate<string> Selects, bool SelectsAll, Predicate<string> IsReleased, IRegistryAccess Access);

/// <summary>Represents the next step of an import.</summary>
/// <param name="Records">The records to write; none if all is copied that can be.</param>
/// <param name="Versions">The number of versions that both registries have.</param>
/// <param name="Problems">What cannot be copied: the first reason for each subject.</param>
/// <param name="Surplus">The subjects whose latest version the source lacks: it was registered here, or deleted permanently there.</param>
public sealed record ImportStep(
    IReadOnlyList<RegistryRecord> Records,
    int Versions,
    IReadOnlyList<(string Subject, string Reason)> Problems,
    IReadOnlyList<(string Subject, int Version)> Surplus
)
{
    /// <summary>Gets the subjects that are left out and have an id that means another schema here, with the first such id.</summary>
    public IReadOnlyList<(string Subject, int Id)> Collisions { get; init; } = [];
}

/// <summary>
/// Copies subjects from another registry with their ids and versions. It adds versions, deletes them softly and changes configurations,
/// and never changes what an id or a version means. Pure.
/// </summary>
public sealed class SchemaImport
{
    // One transaction, for which other writers wait.
    private const int RecordsPerStep = 1000,
        BytesPerStep = 4 << 20;

    private readonly RegistryState source,
        here;
    private readonly ImportScope scope;
    private readonly List<RegistryRecord> records = [];
    private readonly SortedDictionary<string, string> problems = new(StringComparer.Ordinal);

    // Whether each version that was looked at is here. False also while its references are looked at, so that a cycle ends.
    private readonly Dictionary<(SubjectName Subject, int Version), bool> isCopied = [];
    private long bytes;

    private SchemaImport(RegistryState source, RegistryState here, ImportScope scope) =>
        (this.source, this.here, this.scope) = (source, here, scope);

    private bool IsFull => records.Count >= RecordsPerStep || bytes >= BytesPerStep;

    /// <summary>Returns the subject of each version that a registry has.</summary>
    public static IEnumerable<string> SubjectsOf(SchemaRegistry registry) =>
        registry.State.AllVersions.Select(static each => each.Subject.FullName);

    /// <summary>Returns the next records for a registry. They may be written only if no others have been since.</summary>
    public static ImportStep Plan(SchemaRegistry source, SchemaRegistry here, ImportScope scope)
    {
        var import = new SchemaImport(source.State, here.State.Copy(), scope);
        List<SubjectName> subjects = import.FindSubjects();
        import.Run(subjects);
        return new ImportStep(
            import.records.Count == 0 ? [] : IdProtection.Complete(here.State, import.records),
            import.isCopied.Values.Count(static each => each),
            [.. import.problems.Select(static each => (each.Key, each.Value))],
            [
                .. from subject in subjects
                let latest = import.here.LatestOf(subject)
                where latest is not null && !import.IsReleased(subject) && import.source.Find(subject, latest.Version) is null
                select (subject.FullName, latest.Version),
            ]
        )
        {
            Collisions = [.. import.FindCollisions([.. subjects]).DistinctBy(static each => each.Subject)],
        };
    }

    // Registries store the same JSON with other blanks.
    private static bool AreSame(SchemaContent one, SchemaContent other)
    {
        if (
            (one.Type, one.Metadata, one.RuleSet) != (other.Type, other.Metadata, other.RuleSet)
            || !one.References.SequenceEqual(other.References)
        )
            return false;
        try
        {
            return one.Text == other.Text || AreSame(JsonElement.Parse(one.Text), JsonElement.Parse(other.Text));
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static bool AreSame(JsonElement one, JsonElement other)
    {
        try
        {
            return JsonElement.DeepEquals(one, other);
        }
        // For text that is no valid Unicode, and for a huge exponent.
        catch (Exception e) when (e is InvalidOperationException or ArgumentException)
        {
            return one.GetRawText() == other.GetRawText();
        }
    }

    private static bool AreSame(SettingTable? one, SettingTable? other) =>
        one is null || other is null
            ? one == other
            : one.Values.Count == other.Values.Count
                && one.Values.All(each => other.Values.TryGetValue(each.Key, out JsonElement value) && AreSame(each.Value, value));

    private void Run(List<SubjectName> subjects)
    {
        // The importing user chooses ids, which all subjects share.
        if (subjects.Count > 0 && Refusal(RegistryOperation.Configure, SubjectName.Parse("")) is { } refusal)
        {
            problems["*"] = refusal;
            return;
        }

        foreach (string context in subjects.Select(static each => each.Context).Distinct())
            ReserveIds(context);
        foreach (SchemaEntry entry in subjects.SelectMany(source.VersionsOf).TakeWhile(_ => !IsFull))
            CopyWithReferences(entry);
        foreach (SchemaEntry ignored in source.Conflicts.Where(each => Follows(each.Subject)))
            problems.TryAdd(
                ignored.Subject.FullName,
                $"the source has given the id {ignored.Id} of version {ignored.Version} to two schemas"
            );
        if (!IsFull)
            CopyConfigs(subjects.FindAll(each => !IsReleased(each)));
    }

    private bool IsReleased(SubjectName subject) => scope.IsReleased(subject.Topic!);

    private bool Follows(SubjectName subject) => !subject.IsContext && scope.Selects(subject.FullName) && !IsReleased(subject);

    private List<SubjectName> FindSubjects()
    {
        // An alias has a configuration, and no versions.
        List<SubjectName> found =
        [
            .. source
                .AllVersions.Select(static each => each.Subject)
                .Union(source.Settings.Configs.Keys.Select(SubjectName.Parse))
                .Where(Follows),
        ];
        HashSet<SubjectName> known = [.. found];
        for (int i = 0; i < found.Count; i++)
            found.AddRange(
                source
                    .VersionsOf(found[i])
                    .SelectMany(ReferencesOf)
                    .OfType<SchemaEntry>()
                    .Select(static each => each.Subject)
                    .Where(known.Add)
            );
        return found;
    }

    private IEnumerable<(string Subject, int Id)> FindCollisions(HashSet<SubjectName> copied) =>
        from entry in source.AllVersions
        where !copied.Contains(entry.Subject)
        where here.Schemas.Find(entry.Subject.Context, entry.Id) is [var holder, ..] && !AreSame(holder.Content, entry.Content)
        select (entry.Subject.FullName, entry.Id);

    // Null for a version that the source does not have.
    private IEnumerable<SchemaEntry?> ReferencesOf(SchemaEntry entry) =>
        from reference in entry.Content.References
        let subject = entry.Subject.Find(reference.Subject)
        select reference.Version < 0 ? source.LatestOf(subject) : source.Find(subject, reference.Version);

    // The source goes on giving out ids, and records can have one whose schema is not copied. So this registry's own lie far above.
    private void ReserveIds(string context)
    {
        int highest = source.VersionsIn(new SubjectName(context, "")).Select(static each => each.Id).DefaultIfEmpty().Max(),
            distance = Math.Min(SchemaIdJump.Distance, (int.MaxValue - highest) / 2);
        if (here.Schemas.LastId(context) < highest + (distance / 2))
            Write(new RegistryKey(RegistryKeyType.LastId, context), SettingFormat.WriteLastId(highest + distance));
    }

    // Without recursion, since chains of references have no bound.
    private void CopyWithReferences(SchemaEntry first)
    {
        Stack<(SchemaEntry Entry, bool IsReady)> open = new([(first, false)]);
        while (!IsFull && open.TryPop(out (SchemaEntry Entry, bool IsReady) next))
        {
            (SubjectName, int) key = (next.Entry.Subject, next.Entry.Version);
            if (next.IsReady)
            {
                string? problem = Copy(next.Entry);
                isCopied[key] = problem is null;
                if (problem is not null)
                    problems.TryAdd(next.Entry.Subject.FullName, problem);
            }
            else if (isCopied.TryAdd(key, false))
            {
                open.Push((next.Entry, true));
                foreach (SchemaEntry used in ReferencesOf(next.Entry).OfType<SchemaEntry>())
                    open.Push((used, false));
            }
        }
    }

    // Returns why a version cannot be copied.
    private string? Copy(SchemaEntry entry)
    {
        (SubjectName subject, int version) = (entry.Subject, entry.Version);
        SchemaContent? known = here.Schemas.Find(subject.Context, entry.Id) is [var holder, ..] ? holder.Content : null;
        SchemaEntry? present = here.Find(subject, version);
        if (known is not null && !AreSame(known, entry.Content))
            return $"the id {entry.Id} of version {version} belongs to another schema here. Deleting that one, or leaving this "
                + "one out, changes what the id means for some records; mirror into an empty registry if you can";
        if (present is not null && present.Id != entry.Id)
            return $"version {version} has the id {entry.Id} at the source, and {present.Id} here";
        // A deleted version may have lost a reference at the source, where it is of no use either.
        if (ReferencesOf(entry).Any(used => used is null ? !entry.IsDeleted : !isCopied[(used.Subject, used.Version)]))
            return $"version {version} refers to a version that is not copied, or that the source does not show";
        if (present is not null && (present.IsDeleted == entry.IsDeleted || IsReleased(subject)))
            return null;
        if (present is not null)
            return present.IsDeleted
                ? $"version {version} is deleted here, and not at the source; delete it permanently to have it copied again"
                : Write(RegistryOperation.Delete, entry.Key, SchemaFormat.Write(present with { IsDeleted = true }));
        if (!subject.IsValid(isSetting: false))
            return "a subject cannot have this name";
        if (Write(RegistryOperation.Write, entry.Key, SchemaFormat.Write(entry with { Content = known ?? entry.Content })) is { } problem)
            return problem;
        if (!subject.IsDefaultContext && !here.Contexts.Contains(subject.Context))
            Write(new RegistryKey(RegistryKeyType.Context, subject.Context), SettingFormat.WriteContext(subject.Context));
        return null;
    }

    // The global configuration follows only if it concerns no other subjects. Otherwise each gets what it inherits at the source.
    private void CopyConfigs(List<SubjectName> subjects)
    {
        SubjectName top = SubjectName.Parse("");
        HashSet<SubjectName> copied = [.. subjects];
        if (
            scope.SelectsAll
            && source.Settings.ResolveConfig(top) is { } common
            && here.AllVersions.All(each => copied.Contains(each.Subject))
        )
            Configure(top, common);
        foreach (SubjectName subject in subjects.Where(each => !problems.ContainsKey(each.FullName)).TakeWhile(_ => !IsFull))
        {
            SubjectName context = subject with { Name = "" };
            SettingTable? inherited = source.Settings.ResolveConfig(context);
            Configure(
                subject,
                source.Settings.FindConfig(subject) ?? (AreSame(inherited, here.Settings.ResolveConfig(context)) ? null : inherited)
            );
        }
    }

    private void Configure(SubjectName subject, SettingTable? config)
    {
        var key = new RegistryKey(RegistryKeyType.Config, subject.FullName);
        if (
            !AreSame(config, here.Settings.FindConfig(subject))
            && Write(RegistryOperation.Configure, key, config is null ? null : SettingFormat.WriteConfig(subject, config)) is { } problem
        )
            problems.TryAdd(subject.IsContext ? "*" : subject.FullName, problem);
    }

    private string? Refusal(RegistryOperation operation, SubjectName subject) =>
        new RegistryPermission(operation, subject.Topic) is var needed && scope.Access.Allows(needed) ? null : scope.Access.Explain(needed);

    // Returns why the user could not write the record with a request.
    private string? Write(RegistryOperation operation, RegistryKey key, byte[]? value)
    {
        SubjectName subject = SubjectName.Parse(key.Subject);
        return Refusal(operation, subject)
            ?? (
                here.Settings.ResolveMode(subject) is ModeNames.ReadOnly or ModeNames.ReadOnlyOverride ? "it is in read-only mode here"
                : KeyFormat.Write(key).Length + value?.Length > RequestScope.RecordBytesMax
                    ? $"version {key.Version} does not fit into a record"
                : Write(key, value)
            );
    }

    private string? Write(RegistryKey key, byte[]? value)
    {
        foreach (RegistryRecord record in value is null ? here.Delete(key) : [new RegistryRecord(KeyFormat.Write(key), value)])
        {
            if (here.Replay(record) is { } problem)
                return problem;
            records.Add(record);
            bytes += record.Value?.Length ?? 0;
        }

        return null;
    }
}
