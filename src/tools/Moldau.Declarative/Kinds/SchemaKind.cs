using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Declarative.Planning;
using Moldau.Declarative.Yaml;
using Moldau.ServiceSupport.Patterns;

namespace Moldau.Declarative.Kinds;

/// <summary>
/// Manages the subjects and the global compatibility level of a schema registry with Confluent's REST API. The declared versions after the
/// last one that a subject has are registered in order. Later versions are drift, and stay unless they are pruned.
/// </summary>
internal sealed class SchemaKind : ResourceKind
{
    private const string Noun = "schema",
        Global = "registry",
        DefaultLevel = "backward";

    private static readonly string[] Levels =
    [
        "none",
        "backward",
        "backward_transitive",
        "forward",
        "forward_transitive",
        "full",
        "full_transitive",
    ];

    private readonly Declared<Subject> declared = new("subject");
    private readonly Declared<string> globalLevel = new("compatibility level");

    /// <inheritdoc/>
    public override IReadOnlyList<string> Sections => [Global, "schemas"];

    /// <inheritdoc/>
    public override void Read(YamlFields document, ProblemList problems)
    {
        declared.Read(document["schemas"], problems, static entry =>
        {
            YamlFields fields = entry.Value.AsFields("compatibility", "versions");
            return new Subject(
                entry.Key,
                fields["compatibility"]?.AsWord(Levels),
                [.. (fields["versions"]?.AsList() ?? []).Select(SchemaVersion.Read)]
            );
        });
        if (document[Global]?.AsFields("compatibility")["compatibility"] is { } level)
            globalLevel.Add(Global, level.Place, level.AsWord(Levels));
    }

    /// <inheritdoc/>
    public override async Task PlanAsync(Planner planner)
    {
        if (planner.Target.Registry is not { } registry)
        {
            if (
                declared.All.Select(static each => each.Place).Concat(globalLevel.All.Select(static each => each.Place)).ToArray()
                is [var place, ..]
            )
                planner.Lacks(place, "schemas need a schema registry. For 'moldau apply', name it with --registry");
            return;
        }

        bool setsGlobalLevel = await PlanGlobalLevelAsync(registry, planner);
        HashSet<string> changed = [];
        foreach (Subject subject in InOrderOfReferences())
            await PlanAsync(subject, setsGlobalLevel, changed, registry, planner);
        string[] pruned = [.. (await ListAsync(registry, planner.Pruned)).Where(name => !declared.Contains(name))];
        List<ResourceChange> deletions = [];
        foreach (string name in pruned)
            deletions.Add(
                new ResourceChange(ChangeAction.Delete, Noun, name)
                {
                    Id = await IdOfAsync(name, await VersionsAsync(name, registry), registry),
                    Risks = ["producers can no longer look up its versions"],
                }
            );
        if (pruned.Length > 0)
            planner.Add(new PlanStep(deletions, () => DeleteAsync(pruned, registry)));
    }

    /// <inheritdoc/>
    protected override async Task ExportAsync(ResourceTarget target, Scope scope, JsonObject document)
    {
        if (target.Registry is not { } registry)
            return;
        try
        {
            // Without the default, so that the export of a cluster without schemas needs no registry.
            if (scope.Includes(Noun, null) && await LevelAsync(null, registry) is not (null or DefaultLevel) and var global)
                document[Global] = new JsonObject { ["compatibility"] = global };
        }
        catch (KafkaException refusal) when (!refusal.IsRetriable)
        {
            target.Warn($"the compatibility level of the registry is left out: {refusal.Message}");
        }

        List<(string, JsonNode)> subjects = [];
        foreach (string name in await ListAsync(registry, scope))
        {
            JsonObject subject = [];
            if (await LevelAsync(name, registry) is { } level)
                subject["compatibility"] = level;
            string path = $"subjects/{Escape(name)}/versions";
            int[] numbers = await VersionsAsync(name, registry);
            if (numbers is [.., var last] && last != numbers.Length)
                target.Warn(
                    $"'{name}' has deleted versions. Another registry gives the rest other numbers: correct the references to them"
                );
            JsonElement?[] versions = await Task.WhenAll(numbers.Select(number => registry(HttpMethod.Get, $"{path}/{number}")));
            AddList(subject, "versions", versions.OfType<JsonElement>().Select(SchemaVersion.Export));
            subjects.Add((name, subject));
        }

        AddMap(document, "schemas", subjects);
    }

    private static string Escape(string subject) => Uri.EscapeDataString(subject);

    private static JsonElement[] Items(JsonElement? list) =>
        list is { ValueKind: JsonValueKind.Array } found ? [.. found.EnumerateArray()] : [];

    private static async Task<IEnumerable<string>> ListAsync(RegistryCall registry, Scope scope) =>
        Items(scope.Reaches(Noun) ? await registry(HttpMethod.Get, "subjects") : null)
            .Select(static name => name.GetString()!)
            .Where(name => scope.Includes(Noun, name))
            .Order(StringComparer.Ordinal);

    private static async Task<int[]> VersionsAsync(string subject, RegistryCall registry) =>
        Array.ConvertAll(Items(await registry(HttpMethod.Get, $"subjects/{Escape(subject)}/versions")), static number => number.GetInt32());

    // After a permanent deletion, numbers and ids can repeat. Moldau's registry then has another offset, and Confluent's another time.
    private static async Task<string> IdOfAsync(string subject, int[] numbers, RegistryCall registry)
    {
        List<string> facts = [];
        foreach (int number in numbers)
        {
            JsonElement? version = await registry(HttpMethod.Get, $"subjects/{Escape(subject)}/versions/{number}?offset=true");
            foreach (string key in (string[])["version", "id", "offset", "ts"])
                facts.Add(version is { } found && found.TryGetProperty(key, out JsonElement fact) ? fact.GetRawText() : "");
        }

        return string.Join(',', facts);
    }

    private static string ConfigOf(string? subject) => subject is null ? "config" : $"config/{Escape(subject)}";

    private static Task<JsonElement?> SetLevelAsync(string? subject, string level, RegistryCall registry) =>
        registry(HttpMethod.Put, ConfigOf(subject), new JsonObject { ["compatibility"] = level.ToUpperInvariant() });

    private static async Task<string?> LevelAsync(string? subject, RegistryCall registry) =>
        await registry(HttpMethod.Get, ConfigOf(subject)) is { } config
        && config.TryGetProperty("compatibilityLevel", out JsonElement level)
            ? level.GetString()?.ToLowerInvariant()
            : null;

    // A registry refuses to delete a subject before those that refer to it.
    private static async Task DeleteAsync(string[] names, RegistryCall registry)
    {
        var left = new Queue<string>(names);
        for (int refusals = 0; left.TryDequeue(out string? name); )
        {
            try
            {
                await registry(HttpMethod.Delete, $"subjects/{Escape(name)}");
                refusals = 0;
            }
            catch (KafkaException refusal) when (!refusal.IsRetriable && refusals++ < left.Count)
            {
                left.Enqueue(name);
            }
        }
    }

    // A version that refers to a subject that changes is not checked: the registry would refuse the reference until then.
    private static async Task PlanAsync(
        Subject subject,
        bool setsGlobalLevel,
        HashSet<string> changed,
        RegistryCall registry,
        Planner planner
    )
    {
        string path = $"subjects/{Escape(subject.Name)}";
        int[] numbers = await VersionsAsync(subject.Name, registry);
        string? level = await LevelAsync(subject.Name, registry);
        List<FieldChange> fields = subject.Level is not null && subject.Level != level ? [new("compatibility", level, subject.Level)] : [];
        bool setsLevel = fields.Count > 0;
        // Versions before a registered one may have been deleted, and must not become the latest.
        int registered = numbers.Length == 0 ? 0 : subject.Versions.Length;
        int? last = null;
        while (registered > 0 && (last = await subject.Versions[registered - 1].FindAsync(path, registry)) is null)
            registered--;
        SchemaVersion[] missing = subject.Versions[registered..];
        if (missing.Length == 0 && Array.FindAll(numbers, number => number > last) is [_, ..] later)
            await PlanLaterVersionsAsync(subject.Name, later, registry, planner);
        foreach (SchemaVersion version in missing)
        {
            bool isNext = version == missing[0] && !setsLevel && !(setsGlobalLevel && level is null);
            if (!version.References.Any(reference => changed.Contains(reference.Subject)))
                planner.Check(version.Place, () => version.CheckAsync(path, isNext, registry));
            fields.Add(new FieldChange("version", null, version.Title));
            changed.Add(subject.Name);
        }

        if (fields.Count == 0)
            return;
        planner.Add(
            new ResourceChange(numbers.Length == 0 ? ChangeAction.Create : ChangeAction.Update, Noun, subject.Name) { Fields = fields },
            async () =>
            {
                if (setsLevel)
                    await SetLevelAsync(subject.Name, subject.Level!, registry);
                foreach (SchemaVersion version in missing)
                    await version.RegisterAsync(path, registry);
            }
        );
    }

    // Registering an earlier schema again does not make it the latest. Producers may have registered the later ones.
    private static async Task PlanLaterVersionsAsync(string subject, int[] later, RegistryCall registry, Planner planner)
    {
        if (!planner.Pruned.IncludesByKind(Noun, subject))
        {
            planner.Drift.Add(
                $"{Noun} {subject}: its latest version is {later.Max()}, and not the last one of the files. "
                    + $"Declare it, or prune the later versions with --scope {Noun}:{subject}"
            );
            return;
        }

        foreach (int number in later.OrderDescending())
            planner.Add(
                new ResourceChange(ChangeAction.Delete, Noun, $"{subject} (version {number})")
                {
                    Id = await IdOfAsync(subject, [number], registry),
                    Risks = ["producers can no longer look it up"],
                },
                () => registry(HttpMethod.Delete, $"subjects/{Escape(subject)}/versions/{number}")
            );
    }

    private async Task<bool> PlanGlobalLevelAsync(RegistryCall registry, Planner planner)
    {
        if (globalLevel.All.ToArray() is not [var (_, _, wanted)] || await LevelAsync(null, registry) is var level && level == wanted)
            return false;
        planner.Add(
            new ResourceChange(ChangeAction.Update, "config", Global) { Fields = [new FieldChange("compatibility", level, wanted)] },
            () => SetLevelAsync(null, wanted, registry)
        );
        return true;
    }

    private List<Subject> InOrderOfReferences()
    {
        Dictionary<string, Subject> left = declared.All.ToDictionary(static each => each.Name, static each => each.Value);
        List<Subject> ordered = [];
        foreach ((string name, _, _) in declared.All)
            Visit(name, depth: 0);
        return ordered;

        void Visit(string name, int depth)
        {
            if (depth > Limits.Depth || !left.Remove(name, out Subject? subject))
                return;
            foreach ((_, string used, _) in subject.Versions.SelectMany(static version => version.References))
                Visit(used, depth + 1);
            ordered.Add(subject);
        }
    }

    private sealed record Subject(string Name, string? Level, SchemaVersion[] Versions);
}
