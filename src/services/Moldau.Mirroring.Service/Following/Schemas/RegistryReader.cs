using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Protocol;
using Moldau.Registry;

namespace Moldau.Mirroring.Service.Following.Schemas;

/// <summary>
/// Reads a schema registry through the requests that all implementations of Confluent's API have. None of them tells what has changed, so
/// the subjects are swept: now and then, when a new id appears there or in a record, and for a promotion. Each schema is downloaded
/// once. A sweep can take minutes, so it runs beside the passes.
/// </summary>
/// <param name="api">The registry.</param>
/// <param name="subjects">The subjects to read, besides those that they refer to.</param>
/// <param name="used">The ids in the records that wait.</param>
/// <param name="time">The clock.</param>
internal sealed class RegistryReader(IRegistryApi api, NamePatterns subjects, UsedIds used, TimeProvider time) : ISchemaReader
{
    private const int Lanes = 8,
        ProbesPerPass = 50,
        UsedIdsPerPass = 4,
        IdleFactor = 20;

    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(15),
        FinalWait = TimeSpan.FromSeconds(2);

    // A JsonObject cannot have a property twice.
    private static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false };

    // These three belong to the running refresh. A failed sweep keeps what it has downloaded.
    private readonly SortedDictionary<string, Subject> known = new(StringComparer.Ordinal);
    private ImmutableSortedDictionary<string, int> highestIds = ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal);
    private long bytes;

    // The ids in records that the registry has turned out to have.
    private volatile ImmutableHashSet<int> found = [];
    private Task<RegistrySweep>? refresh;
    private long refreshes,
        firstCurrent;
    private KafkaException? lastFailure;

    // A schema is registered before a record uses it. So a promotion needs one sweep that began after its log ends were first seen.
    private (IReadOnlyList<(TopicPartition, long)> Ends, long FirstRefresh) promotion = ([], 0);

    /// <inheritdoc/>
    public long AsOfMs { get; private set; }

    /// <summary>Gets the sweep of the last result; null if there is none.</summary>
    public RegistrySweep? Swept { get; private set; }

    /// <inheritdoc/>
    public async Task<SchemaRegistry?> ReadAsync(FollowerPass pass, CancellationToken cancellation)
    {
        SchemaRegistry? registry = await ReadAsync(pass.FinalEnds, cancellation);
        await ConfirmAsync(cancellation);
        return registry;
    }

    /// <summary>
    /// Advances <see cref="AsOfMs"/>. The last sweep is current while the registry has neither the next ids nor the unknown ones in
    /// records, so records wait for no routine sweep.
    /// </summary>
    public async Task ConfirmAsync(CancellationToken cancellation)
    {
        if (Swept is not { } last)
            return;
        AsOfMs = Math.Max(AsOfMs, last.BeganMs);
        if (last.Number < firstCurrent || last.NextIds.Count == 0)
            return;
        long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        // Binary data can look like any id. Registries count upwards, so a real one is among those nearest to the next ids.
        ContextId[] unknown =
        [
            .. (from id in used.TakeAll() where !last.Knows(id) orderby last.NextIds.Min(next => Math.Abs(id - next.Id)) select id)
                .Take(UsedIdsPerPass)
                .SelectMany(id => last.NextIds.Select(next => next with { Id = id })),
        ];
        // The ids are taken, so only a sweep makes up for a request that fails.
        firstCurrent = unknown.Length == 0 ? firstCurrent : refreshes + 1;
        IReadOnlyDictionary<ContextId, int> taken = await FindTakenAsync([.. unknown.Union(last.NextIds)], cancellation);
        found = found.Union(unknown.Where(each => taken.GetValueOrDefault(each) == 200).Select(static each => each.Id));
        if (!Array.Exists(unknown, taken.ContainsKey))
            firstCurrent = last.Number;
        if (taken.Count == 0)
            AsOfMs = nowMs;
    }

    /// <inheritdoc cref="ISchemaReader.ReadAsync"/>
    public async Task<SchemaRegistry?> ReadAsync(IReadOnlyList<(TopicPartition, long)> finalEnds, CancellationToken cancellation)
    {
        bool isFinal = finalEnds.Count > 0;
        if (isFinal && !finalEnds.SequenceEqual(promotion.Ends))
            promotion = (finalEnds, refreshes + 1);
        await CollectAsync();
        bool isFresh =
            Swept is { NextIds.Count: > 0 } last
            && last.Number >= Math.Max(firstCurrent, promotion.FirstRefresh)
            && time.GetElapsedTime(last.At) < SweepInterval + (last.Took * IdleFactor);
        refresh ??= RefreshAsync(++refreshes, isFresh ? Swept : null, cancellation);
        if (isFinal)
            await ((Task)refresh)
                .WaitAsync(FinalWait, time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await CollectAsync();
        return lastFailure is not null ? throw new MirrorException(lastFailure.Code, lastFailure.Message)
            : !isFinal || Swept?.Number >= promotion.FirstRefresh ? Swept?.Registry
            : null;
    }

    /// <summary>Waits for the running refresh, whose token is cancelled, and closes the connections.</summary>
    public async ValueTask DisposeAsync()
    {
        if (refresh is Task running)
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await api.DisposeAsync();
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static int IdOf(JsonElement version) => version.GetProperty("id").GetInt32();

    private static string ContextOf(string subject) => SubjectName.Parse(subject).ContextPrefix;

    private static IEnumerable<string> ReferencesOf(string subject, JsonElement version) =>
        version.TryGetProperty("references", out JsonElement all) && all.ValueKind == JsonValueKind.Array
            ? all.EnumerateArray().Select(each => SubjectName.Parse(subject).Find(each.GetProperty("subject").GetString() ?? "").FullName)
            : [];

    private static void Replay(SchemaRegistry registry, string type, string subject, int version, JsonNode value)
    {
        var key = new JsonObject
        {
            ["keytype"] = type,
            ["subject"] = subject,
            ["version"] = version,
        };
        // An id that the source has given to two schemas is a problem of the import.
        if (
            registry.Replay(new RegistryRecord(BytesOf(key), BytesOf(value))) is { } problem
            && !registry.FindConflicts().Any(each => each.Subject == subject)
        )
            throw new JsonException(problem);

        static byte[] BytesOf(JsonNode node) => System.Text.Encoding.UTF8.GetBytes(node.ToJsonString());
    }

    private async Task CollectAsync()
    {
        if (refresh is not { IsCompleted: true } done)
            return;
        (refresh, Swept, lastFailure) = (null, null, null);
        try
        {
            Swept = await done;
        }
        catch (KafkaException failure)
        {
            lastFailure = failure;
        }
    }

    private async Task<RegistrySweep> RefreshAsync(long number, RegistrySweep? fresh, CancellationToken cancellation)
    {
        try
        {
            if (fresh is not null && !await ProbeAsync(cancellation))
                return fresh;
            (long began, long beganMs) = (time.GetTimestamp(), time.GetUtcNow().ToUnixTimeMilliseconds());
            (ImmutableSortedDictionary<string, int> before, ImmutableHashSet<int> awaited) = (highestIds, found);
            SchemaRegistry registry = await SweepAsync(cancellation);
            HashSet<int> ids = [.. known.Values.SelectMany(static each => each.Versions.Values).Select(IdOf)];
            return new RegistrySweep(registry, number, time.GetTimestamp(), time.GetElapsedTime(began), beganMs)
            {
                Ids = ids,
                Unselected = awaited.Except(ids),
                NextIds = before == highestIds ? NextIds() : [],
            };
        }
        catch (Exception e)
            when (e is JsonException or InvalidOperationException or KeyNotFoundException or FormatException or ArgumentException)
        {
            throw MirrorException.Invalid($"the answer is not that of a schema registry: {e.Message}");
        }
    }

    private ContextId[] NextIds() =>
        [.. from each in highestIds where each.Value < int.MaxValue select new ContextId(each.Key, each.Value + 1)];

    // Returns whether there are new ids. They may belong to subjects that are not copied.
    private async Task<bool> ProbeAsync(CancellationToken cancellation)
    {
        for (int probes = 0; probes < ProbesPerPass; probes++)
        {
            ContextId[] added = [.. from each in await FindTakenAsync(NextIds(), cancellation) where each.Value == 200 select each.Key];
            if (added.Length == 0)
                return probes > 0;
            highestIds = highestIds.SetItems(added.Select(static each => KeyValuePair.Create(each.Context, each.Id)));
        }

        return true;
    }

    // Returns the HTTP status of the ids that are not known to be free. A hidden id belongs to no subject that can be copied.
    private async Task<IReadOnlyDictionary<ContextId, int>> FindTakenAsync(ContextId[] ids, CancellationToken cancellation)
    {
        ConcurrentDictionary<ContextId, int> taken = [];
        (KafkaException? failure, _) = await Overlap.RunAsync(ids, Lanes, async id =>
        {
            if ((await api.GetAsync(id.Path, cancellation)).Status is not (403 or 404) and var status)
                taken[id] = status;
        });
        return failure is null ? taken : throw failure;
    }

    private async Task<SchemaRegistry> SweepAsync(CancellationToken cancellation)
    {
        JsonElement names = await FindAsync("subjects?deleted=true", cancellation)
            ?? throw new JsonException("there is no list of subjects");
        HashSet<string> listed = [.. names.EnumerateArray().Select(static each => each.GetString() ?? "")],
            wanted = [.. listed.Where(subjects.Includes)];
        for (string[] next = [.. wanted]; next.Length > 0; )
        {
            foreach (string name in next)
                known.TryAdd(name, new Subject(name));
            if ((await Overlap.RunAsync(next, Lanes, name => ReadAsync(known[name], cancellation))).Failure is { } failure)
                throw failure;
            next =
            [
                .. next.SelectMany(name => known[name].Versions.Values.SelectMany(each => ReferencesOf(name, each)))
                    .Where(listed.Contains)
                    .Where(wanted.Add),
            ];
        }

        foreach (string gone in known.Keys.Except(wanted).ToArray())
            known.Remove(gone);
        bytes = known.Values.SelectMany(static each => each.Versions.Values).Sum(static each => (long)each.GetRawText().Length);
        SortedDictionary<string, JsonElement?> configs = new(StringComparer.Ordinal);
        foreach (string context in known.Keys.Select(ContextOf).Prepend("").Distinct())
            configs[context] = await FindAsync(context.Length == 0 ? "config" : $"config/{Uri.EscapeDataString(context)}", cancellation);
        return Build(configs);
    }

    private SchemaRegistry Build(SortedDictionary<string, JsonElement?> configs)
    {
        var registry = new SchemaRegistry(new RegistryOptions());
        foreach (Subject subject in known.Values)
        {
            configs[subject.Name] = subject.Config;
            foreach ((int version, JsonElement body) in subject.Versions)
            {
                JsonObject value = JsonObject.Create(body)!;
                value["deleted"] = !subject.Live.Contains(version);
                Replay(registry, "SCHEMA", subject.Name, version, value);
                if (IdOf(body) > highestIds.GetValueOrDefault(ContextOf(subject.Name)))
                    highestIds = highestIds.SetItem(ContextOf(subject.Name), IdOf(body));
            }
        }

        foreach ((string name, JsonElement? config) in configs.Where(static each => each.Value is not null))
            Replay(registry, "CONFIG", name, 0, JsonObject.Create(config!.Value) ?? []);
        return registry;
    }

    private async Task ReadAsync(Subject subject, CancellationToken cancellation)
    {
        string name = Uri.EscapeDataString(subject.Name);
        // In this order, a version that is registered in between does not look deleted.
        int[] all = await NumbersAsync($"subjects/{name}/versions?deleted=true");
        HashSet<int> live = [.. await NumbersAsync($"subjects/{name}/versions")];
        foreach (int gone in subject.Versions.Keys.Except(all).ToArray())
            subject.Versions.Remove(gone);
        // A number comes back only after all later ones were deleted permanently, so the last known version vouches for the others.
        if (subject.Versions.Count > 0 && subject.Versions.Last() is var (last, before))
        {
            if ((await VersionAsync(last))?.GetProperty("id").GetInt32() != IdOf(before))
                subject.Versions.Clear();
        }

        foreach (int version in all.Except(subject.Versions.Keys).Order().ToArray())
        {
            JsonElement body = await VersionAsync(version)
                ?? throw MirrorException.Invalid($"the source lists version {version} of '{subject.Name}', and does not return it");
            if (Interlocked.Add(ref bytes, body.GetRawText().Length) > Limits.SchemaBytes)
                throw MirrorException.Invalid($"they have more than {Limits.SchemaBytes >> 20} MiB; select fewer subjects");
            _ = (IdOf(body), body.GetProperty("schema").GetString());
            subject.Versions[version] = body;
        }

        (subject.Live, subject.Config) = (live, await FindAsync($"config/{name}", cancellation));

        async Task<int[]> NumbersAsync(string path) =>
            await FindAsync(path, cancellation) is { } list ? [.. list.EnumerateArray().Select(static each => each.GetInt32())] : [];

        Task<JsonElement?> VersionAsync(int version) => FindAsync($"subjects/{name}/versions/{Text(version)}?deleted=true", cancellation);
    }

    // Returns null for what the registry does not have. A proxy's 404 has no error code, and would pass for a deletion.
    private async Task<JsonElement?> FindAsync(string path, CancellationToken cancellation)
    {
        (int status, string body) = await api.GetAsync(path, cancellation);
        return status == 200 ? JsonElement.Parse(body, Strict)
            : status == 404 && body.Contains("\"error_code\"", StringComparison.Ordinal) ? null
            : throw MirrorException.Invalid(
                $"the source's schema registry answers GET /{path} with HTTP {status}"
                    + (status is 401 or 403 ? $"; check {SourceKeys.RegistryLogin} or bearer.auth.token, and what that user may read" : "")
            );
    }

    private sealed class Subject(string name)
    {
        public string Name => name;

        public SortedDictionary<int, JsonElement> Versions { get; } = [];

        public HashSet<int> Live { get; set; } = [];

        public JsonElement? Config { get; set; }
    }
}
