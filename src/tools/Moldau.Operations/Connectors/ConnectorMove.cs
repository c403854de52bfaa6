using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Moldau.Client;
using Moldau.Protocol;
using static Moldau.Operations.Connectors.ConnectApi;

namespace Moldau.Operations.Connectors;

/// <summary>Represents what a move will do.</summary>
/// <param name="Config">The configuration in the new cluster.</param>
/// <param name="Warnings">What may differ after the move.</param>
/// <param name="MayShareOffsets">Whether both clusters may keep the offsets in one place, where they must not be removed.</param>
internal sealed record MovePlan(
    ConnectorStatus Old,
    ConnectorStatus? New,
    Dictionary<string, string> Config,
    IReadOnlyList<string> Warnings,
    bool MayShareOffsets
)
{
    /// <summary>Gets whether an earlier run has finished the move.</summary>
    public bool IsDone => Old.IsStopped && New is { Own.State: not "STOPPED" };
}

/// <summary>Moves a connector between two Connect clusters over REST: check, stop, copy the offsets, start.</summary>
/// <remarks>
/// It keeps no state, and can be repeated after a failure at any step. The connector never runs in both clusters, and stays in the old one,
/// stopped. Before the stop, the new cluster's offsets are removed unless they are the old one's. If the two differ after it, the connector
/// may have run in the new cluster since, so a repeated move replaces nothing and leaves the choice to the user.
/// </remarks>
internal sealed partial class ConnectorMove(string name, ConnectApi source, ConnectApi target, CancellationToken cancellation)
{
    private const string OtherKafka =
        "the workers use different Kafka clusters. The sink continues at the same offsets, which skips or repeats records unless "
        + "its topics have equal offsets in both, as mirrors do";

    /// <summary>Gets how long offsets must stay the same. Java's worker reports a connector as stopped before the last commit of its tasks.</summary>
    public TimeSpan LastCommit { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Gets how long to wait for each change of state.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>Gets the properties of the old worker, or null if they are not known.</summary>
    public IReadOnlyDictionary<string, string>? OldWorker { get; init; }

    /// <summary>Checks that the move can be made, and changes nothing.</summary>
    /// <param name="changes">Keys to set, or with an empty value to remove.</param>
    /// <exception cref="KafkaException">It cannot.</exception>
    public async Task<MovePlan> PlanAsync(IReadOnlyDictionary<string, string> changes)
    {
        JsonNode oldRoot = await RootAsync(source);
        JsonNode newRoot = await RootAsync(target);
        ConnectorStatus old = await SettledAsync(source) ?? throw Refusal($"{source.Address} has no connector '{name}'");
        ConnectorStatus? present = await SettledAsync(target);
        if (present is not null && (present.Class.Split('.')[^1] != old.Class.Split('.')[^1] || (!present.IsStopped && !old.IsStopped)))
            throw Refusal(
                $"{target.Address} has a connector '{name}' too, which is of another class or not stopped. Are both addresses of one cluster?"
            );
        if (present is null && ReleaseOf(newRoot) < new Version(3, 7))
            throw Refusal(
                $"Kafka Connect 3.6 cannot create a stopped connector. Create '{name}' at {target.Address} so that it cannot write, stop it, and repeat the command"
            );
        if (old.Own.State == "PAUSED")
            throw Refusal($"'{name}' is paused, and a move would start it. Resume it first");
        bool isOneKafka = JsonNode.DeepEquals(oldRoot["kafka_cluster_id"], newRoot["kafka_cluster_id"]);
        MovePlan plan = new(
            old,
            present,
            new(old.Config),
            isOneKafka || old.Type != "sink" ? [] : [OtherKafka],
            isOneKafka && (old.Type == "sink" || old.Config.ContainsKey("offsets.storage.topic"))
        );
        if (plan.IsDone)
            return plan;
        plan = plan with { Warnings = [.. plan.Warnings, .. await KeepRecordsAsync(plan, changes, oldRoot, newRoot)] };
        Apply(changes, plan, IsMoldau(newRoot));
        await target.ValidateAsync(plan.Config, cancellation);
        return plan;
    }

    /// <summary>Carries out a plan, and returns the connector as it runs in the new cluster.</summary>
    /// <param name="report">Is told each finished step.</param>
    /// <exception cref="KafkaException">A step has failed.</exception>
    public async Task<ConnectorStatus> RunAsync(MovePlan plan, Action<string> report)
    {
        if (!plan.IsDone)
        {
            await PrepareTargetAsync(plan);
            report($"Checked, and stored at {target.Address}, stopped.");
            await ControlOf(source).StopAsync();
            report($"Stopped at {source.Address}.");
            JsonArray offsets = await FinalOffsetsAsync();
            bool areThere = AreEqual(offsets, await target.OffsetsAsync(name, cancellation));
            if (!areThere)
                await CopyAsync(offsets);
            report(areThere ? "Both clusters have the same offsets." : $"Copied the offsets: {offsets.ToJsonString()}");
            await target.SendAsync(HttpMethod.Put, PathOf(name, "resume"), null, cancellation);
        }
        return await ControlOf(target).AwaitStartAsync();
    }

    private static void Apply(IReadOnlyDictionary<string, string> changes, MovePlan plan, bool isToMoldau)
    {
        foreach ((string key, string value) in changes)
        {
            if (value.Length > 0)
                plan.Config[key] = value;
            else
                plan.Config.Remove(key);
        }
        if (
            isToMoldau
            && DebeziumKeys.IsClass(plan.Old.Class)
            && plan.Config.GetValueOrDefault("plugin.name")?.Trim().ToLowerInvariant() != "pgoutput"
        )
        {
            throw Refusal(
                "the connector's slot is not one of pgoutput, so it cannot be continued. Create the publication, stop the connector, run "
                    + "SELECT pg_copy_logical_replication_slot('OLD', 'NEW', false, 'pgoutput'), and add --set plugin.name=pgoutput --set slot.name=NEW"
            );
        }
    }

    // Changes the configuration so that what is in effect stays, and returns what may still differ.
    private async Task<List<string>> KeepRecordsAsync(
        MovePlan plan,
        IReadOnlyDictionary<string, string> changes,
        JsonNode oldRoot,
        JsonNode newRoot
    )
    {
        IEnumerable<string> chosen = changes.Where(static change => change.Value.Length > 0).Select(static change => change.Key);
        List<string> warnings = [.. new WorkerDefaults(OldWorker, IsMoldau(oldRoot)).Pin(plan.Config, plan.Old.Type, chosen)];
        // The other keys depend on the converters.
        foreach (string key in WorkerDefaults.Converters.Intersect(chosen))
            plan.Config[key] = changes[key];
        bool isDebezium1 = false;
        if (DebeziumKeys.IsClass(plan.Old.Class))
        {
            PluginVersion old = await DebeziumAsync(source, oldRoot);
            DebeziumKeys keys = new(plan.Config, old, await DebeziumAsync(target, newRoot));
            keys.Adapt();
            isDebezium1 = old.IsBefore(2, 0);
            warnings.AddRange(
                keys.Remaining.Select(static what => $"the records still differ between the two versions of Debezium, {what}")
            );
        }
        bool wasLossless = await IsLosslessAsync(source, oldRoot);
        bool isLossless = await IsLosslessAsync(target, newRoot);
        if (isLossless && !wasLossless)
            new LosslessDefaults(plan.Config).KeepLossy(IsMoldau(oldRoot) ? null : ReleaseOf(oldRoot), isDebezium1);
        if (wasLossless && !isLossless)
        {
            warnings.AddRange(new LosslessDefaults(plan.Config).KeepLossless());
            IEnumerable<TableState> unfinished = plan.Old.Tables.Where(static table => table.State != TableState.Streaming);
            warnings.AddRange(
                unfinished.Select(static table => $"{table.Name} is {table.State}, which the new cluster will neither show nor finish")
            );
        }
        return warnings;
    }

    private async Task<bool> IsLosslessAsync(ConnectApi cluster, JsonNode root) =>
        IsMoldau(root)
        && await cluster.SendAsync(HttpMethod.Get, "connector-plugins/JsonConverter/config", null, cancellation) is JsonArray keys
        && keys.Any(static key => $"{key?["name"]}={key?["default_value"]}" == "replace.null.with.default=false");

    private ConnectorControl ControlOf(ConnectApi cluster) =>
        new(name, cluster, cancellation) { Settling = LastCommit, Patience = Patience };

    private async Task PrepareTargetAsync(MovePlan plan)
    {
        if (plan.New is null)
            await target.SendAsync(
                HttpMethod.Post,
                "connectors",
                new JsonObject
                {
                    ["name"] = name,
                    ["config"] = ToJson(plan.Config),
                    ["initial_state"] = "STOPPED",
                },
                cancellation
            );
        else
            await target.SendAsync(HttpMethod.Put, PathOf(name, "config"), ToJson(plan.Config), cancellation);
        await ControlOf(target).WaitAsync("stopped", static connector => connector.IsStopped);
        // Offsets outlive their connector, so a new one can find those of an earlier life. Those that a running one shares change meanwhile.
        JsonArray found = await target.OffsetsAsync(name, cancellation);
        if (
            found.Count == 0
            || (plan.MayShareOffsets && !plan.Old.IsStopped)
            || AreEqual(found, await source.OffsetsAsync(name, cancellation))
        )
            return;
        if (plan.Old.IsStopped && plan.New is not null)
        {
            throw Refusal(
                $"'{name}' is stopped in both clusters, with different offsets, and either may be the newer. If those at {source.Address} are, "
                    + $"send DELETE {target.Address}/{PathOf(name, "offsets")}, and repeat the command"
            );
        }
        await target.SendAsync(HttpMethod.Delete, PathOf(name, "offsets"), null, cancellation);
    }

    private async Task<JsonArray> FinalOffsetsAsync()
    {
        JsonArray offsets = await source.OffsetsAsync(name, cancellation);
        for (TimeSpan waited = default; waited < Patience; waited += LastCommit)
        {
            await Task.Delay(LastCommit, source.Time, cancellation);
            JsonArray earlier = offsets;
            offsets = await source.OffsetsAsync(name, cancellation);
            if (AreEqual(earlier, offsets))
                return offsets;
        }
        throw Refusal($"the offsets of '{name}' at {source.Address} still change although it is stopped: a task of it runs somewhere");
    }

    private async Task CopyAsync(JsonArray offsets)
    {
        if (offsets.Count > 0)
            await target.SendAsync(
                HttpMethod.Patch,
                PathOf(name, "offsets"),
                new JsonObject { ["offsets"] = offsets.DeepClone() },
                cancellation
            );
        if (!AreEqual(offsets, await target.OffsetsAsync(name, cancellation)))
            throw Refusal($"{target.Address} has other offsets than it was given, so the connector was not started there");
    }

    // A worker answers a change before it carries it out, and until then nothing tells whether the connector will run.
    private async Task<ConnectorStatus?> SettledAsync(ConnectApi cluster) =>
        await cluster.FindAsync(name, cancellation) is var found && found is { Own.IsChanging: true }
            ? await ControlOf(cluster).WaitAsync("running or stopped", static connector => !connector.Own.IsChanging)
            : found;

    private async Task<JsonNode> RootAsync(ConnectApi cluster) =>
        await cluster.SendAsync(HttpMethod.Get, "", null, cancellation) is JsonObject root && ReleaseOf(root) >= new Version(3, 6)
            ? root
            : throw Refusal(
                $"{cluster.Address} is no Kafka Connect of version 3.6 or later, which can stop connectors and alter their offsets"
            );

    private async Task<PluginVersion> DebeziumAsync(ConnectApi cluster, JsonNode root) =>
        (await cluster.SendAsync(HttpMethod.Get, "connector-plugins", null, cancellation) as JsonArray ?? [])
            .Where(static plugin => (string?)plugin?["class"] == DebeziumKeys.Class)
            .Select(static plugin => VersionOf(plugin!["version"]))
            .ToArray()
            is [{ } version]
            ? new(version, IsMoldau(root))
            : throw Refusal($"{cluster.Address} does not have exactly one known version of {DebeziumKeys.Class}");

    private static bool IsMoldau(JsonNode root) => $"{root["commit"]}".StartsWith("moldau", StringComparison.Ordinal);

    // Confluent's 7.6 is Kafka's 3.6, and its 8.0 is 4.0.
    private static Version? ReleaseOf(JsonNode root) =>
        VersionOf(root["version"]) is { Major: >= 4 } confluent && $"{root["version"]}".Split('-')[^1] is "ccs" or "ce"
            ? new(confluent.Major - 4, confluent.Minor)
            : VersionOf(root["version"]);

    private static Version? VersionOf(JsonNode? text) =>
        Version.TryParse(MajorAndMinor().Match($"{text}").Value, out Version? version) ? version : null;

    private static bool AreEqual(JsonArray left, JsonArray right) =>
        left.Count == right.Count && left.All(entry => right.Any(other => JsonNode.DeepEquals(entry, other)));

    private static KafkaException Refusal(string reason) => new(ErrorCode.InvalidRequest, reason);

    [GeneratedRegex(@"^\d+\.\d+")]
    private static partial Regex MajorAndMinor();
}
