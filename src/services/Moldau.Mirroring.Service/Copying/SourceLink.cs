using System.Collections.Concurrent;
using System.Globalization;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Mirroring.Service.Sources;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Mirroring.Service.Copying;

/// <summary>
/// Connects the partitions that this node leads to the source of their mirror: finds their leaders there, and runs a
/// <see cref="SourceFetcher"/> for each. It lasts for one revision of the definition. Thread-safe.
/// </summary>
internal sealed class SourceLink(MirrorHost host, Mirror mirror) : BackgroundLoop(host.Scheduler, "mirror source", host.Node.Memory)
{
    private const string DeleteRetention = "delete.retention.ms";
    private const int Interest = 1;

    private readonly Dictionary<BrokerEndpoint, SourceFetcher> fetchers = [];
    private readonly ConcurrentDictionary<string, (long Ms, long ReadAt)> tombstones = new(StringComparer.Ordinal);
    private readonly SourceClient source = new(host, mirror);
    private readonly Lock gate = new();
    private volatile IReadOnlyList<PartitionCopy> copies = [];
    private long refreshedAt,
        forgottenAt;
    private double freeAtMs;

    public Mirror Mirror => mirror;

    /// <summary>Gets what fetched records wait for; null if the mirror copies no schemas.</summary>
    public SchemaGate? Schemas { get; } =
        mirror.Definition.Schemas is { } schemas ? new SchemaGate(host, mirror.Definition.Name, schemas.Url is not null) : null;

    /// <summary>Gets this node's part of the mirror's limit, in bytes per second; null without a limit.</summary>
    public long? BytesPerSecond { get; set; }

    /// <summary>Sets the partitions to copy.</summary>
    public void Assign(List<PartitionCopy> next)
    {
        if (copies.SequenceEqual(next))
            return;
        copies = next;
        Wake();
    }

    /// <summary>Counts fetched bytes, and returns how long the next fetch has to wait.</summary>
    public TimeSpan Throttle(long bytes)
    {
        if (BytesPerSecond is not { } rate)
            return TimeSpan.Zero;
        double nowMs = host.Time.GetTimestamp() * 1000.0 / host.Time.TimestampFrequency;
        lock (gate)
        {
            // What was not used is kept for as long as a fetch may wait.
            freeAtMs = Math.Max(freeAtMs, nowMs - Limits.FetchWait.TotalMilliseconds) + (bytes * 1000.0 / rate);
            return TimeSpan.FromMilliseconds(Math.Max(0, freeAtMs - nowMs));
        }
    }

    /// <summary>Returns the <c>delete.retention.ms</c> of a topic at the source; null if it was not read lately.</summary>
    public long? TombstoneMsOf(string topic) =>
        tombstones.TryGetValue(topic, out (long Ms, long ReadAt) known) && host.Time.GetElapsedTime(known.ReadAt) < Limits.RetentionAge
            ? known.Ms
            : null;

    /// <summary>Reads that value for the topics of partitions.</summary>
    public async Task ReadTombstoneMsAsync(KafkaClient client, List<PartitionCopy> needing, CancellationToken cancellation)
    {
        foreach (string outdated in tombstones.Keys.Where(topic => TombstoneMsOf(topic) is null))
            tombstones.TryRemove(outdated, out _);
        IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>> configs = await SourceProbe.ConfigsAsync(
            client,
            [.. needing.Select(static each => each.Name.Topic).Distinct()],
            [DeleteRetention],
            cancellation
        );
        foreach (PartitionCopy copy in needing)
            tombstones[copy.Name.Topic] = (DeleteRetentionOf(copy, configs.GetValueOrDefault(copy.Name.Topic)), host.Time.GetTimestamp());
    }

    /// <inheritdoc/>
    public override async Task StopAsync()
    {
        await base.StopAsync();
        await DisconnectAsync();
    }

    /// <inheritdoc/>
    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        if (Limits.MetadataPause - host.Time.GetElapsedTime(refreshedAt) is { Ticks: > 0 } rest && refreshedAt != 0)
            await Scheduler.Delay(rest, stopped);
        refreshedAt = host.Time.GetTimestamp();
        IReadOnlyList<PartitionCopy> wanted = copies;
        try
        {
            KafkaClient client = await source.GetAsync(stopped);
            Cluster cluster = client.Cluster;
            HashSet<string> topics = [.. wanted.Select(static each => each.Name.Topic)];
            await ForgetFailingAsync(cluster, wanted, topics, stopped);
            cluster.Release(Interest, kept: topics);
            foreach (string topic in topics)
                cluster.AddInterest(topic, mayCreate: false, Interest);
            await cluster.RefreshAsync(stopped);
            source.Worked();
            return NextTurn.Within(await RouteAsync(wanted, client) ? Limits.MetadataAge : Limits.Backoff * 2);
        }
        catch (Exception failure) when (SourceClient.IsFailure(failure))
        {
            if (source.IsSpentBy(failure))
                await DisconnectAsync();
            // Otherwise the fetchers go on, and report their own failures.
            foreach (PartitionCopy copy in wanted.Except(fetchers.Values.SelectMany(static each => each.Copies)))
                copy.Failed(failure.Message);
            return NextTurn.After(Limits.Backoff * 2);
        }
    }

    // A client ignores leader epochs below those that it has seen, and a source that was restored from a backup has only such.
    private async Task ForgetFailingAsync(
        Cluster cluster,
        IReadOnlyList<PartitionCopy> wanted,
        HashSet<string> topics,
        CancellationToken stopped
    )
    {
        long nowMs = host.NowMs;
        if (host.Time.GetElapsedTime(forgottenAt) < Limits.ProblemPatience)
            return;
        string[] failing = [.. from copy in wanted where copy.LastingProblem(nowMs) is not null select copy.Name.Topic];
        if (failing.Length == 0)
            return;
        forgottenAt = host.Time.GetTimestamp();
        cluster.Release(Interest, kept: topics.Except(failing).ToHashSet());
        await cluster.RefreshAsync(stopped);
    }

    // Returns whether each partition has a leader.
    private async Task<bool> RouteAsync(IReadOnlyList<PartitionCopy> wanted, KafkaClient client)
    {
        ClusterSnapshot known = client.Snapshot;
        Dictionary<BrokerEndpoint, List<Route>> routes = [];
        foreach (PartitionCopy copy in wanted)
        {
            if (ObjectionTo(copy, known) is { } objection)
            {
                copy.Failed(objection);
                continue;
            }

            BrokerEndpoint leader = known.LeaderOf(copy.Name)!;
            if (!routes.TryGetValue(leader, out List<Route>? led))
                routes[leader] = led = [];
            led.Add(new Route(copy, known.Partition(copy.Name)!.LeaderEpoch));
        }

        foreach (BrokerEndpoint idle in fetchers.Keys.Except(routes.Keys).ToArray())
        {
            fetchers.Remove(idle, out SourceFetcher? fetcher);
            await fetcher!.StopAsync();
        }

        foreach ((BrokerEndpoint leader, List<Route> led) in routes)
        {
            if (!fetchers.TryGetValue(leader, out SourceFetcher? fetcher))
                fetchers[leader] = fetcher = new SourceFetcher(host, this, client, leader);
            fetcher.Assign(led);
        }

        return routes.Values.Sum(static led => led.Count) == wanted.Count;
    }

    private static long DeleteRetentionOf(PartitionCopy copy, IReadOnlyList<ConfigEntry>? shown)
    {
        // The copy has the last value that the source has shown. Kafka's default is a day.
        if (shown is null)
            return Math.Min(copy.Partition.Config.DeleteRetentionMs, TimeSpan.MillisecondsPerDay);
        // Redpanda keeps tombstones for ever while the key has no value, or is -1.
        string? text = shown.FirstOrDefault(static each => each.Name == DeleteRetention)?.Value;
        return long.TryParse(text, CultureInfo.InvariantCulture, out long ms) && ms >= 0 ? ms : long.MaxValue;
    }

    private static string? ObjectionTo(PartitionCopy copy, ClusterSnapshot known) =>
        known.Topic(copy.Name.Topic) switch
        {
            null or { Error: ErrorCode.UnknownTopicOrPartition } => "the source no longer has the topic",
            { Error: not ErrorCode.None and var error } => SourceFetcher.Describe(error),
            { Id: var id } when SourceChecks.IsRecreated(copy.Source.TopicId, id) => SourceFetcher.OtherTopic,
            _ when known.Partition(copy.Name) is null => "the source does not have the partition",
            _ when known.LeaderOf(copy.Name) is null => "the partition has no leader at the source",
            _ => null,
        };

    private async Task DisconnectAsync()
    {
        foreach (SourceFetcher fetcher in fetchers.Values)
            await fetcher.StopAsync();
        fetchers.Clear();
        await source.DisposeAsync();
    }
}

/// <summary>Represents a partition with the epoch of its leader at the source.</summary>
internal readonly record struct Route(PartitionCopy Copy, int SourceEpoch);
