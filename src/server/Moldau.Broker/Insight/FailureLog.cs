using System.Collections.Frozen;
using Moldau.Insight;
using Moldau.Security.Sasl;

namespace Moldau.Broker.Insight;

/// <summary>
/// Keeps the last message of each failure that only the log would tell, for the report of the node. Messages that are not listed here do
/// not leave the node: they are routine, or have an event or a report of their own. Thread-safe.
/// </summary>
internal sealed class FailureLog(TimeProvider time)
{
    private const int MessageLength = 600;

    private static readonly Kind[] Kinds =
    [
        new("Accepting connections", [3, 4, 5, 6, 84]),
        new("Serving a connection", [7]),
        new("The controller", [13, 14]),
        new("Opening a log", [21, 37, 9232]),
        new("A replica", [816, 9231]) { IsLoss = true },
        new("Recovery", [107, 805, 806, 808, 809, 810, 811, 812, 818, 909]),
        new("Writing metadata snapshots", [36]),
        new("Applying the configuration", [8, 9, 40, 42, 44, 83, 91, 9104]),
        new("A coordinator", [63, 64, 65]),
        new("Verifying transactions", [67]) { MustLast = true },
        new("Replication", [70, 9501, 9503]) { MustLast = true },
        new("Replication", [74, 110]) { IsLoss = true },
        new("Authentication", [94, 210, 3020]),
        new("Authentication", [3021]) { MustLast = true },
        new("Opening files", [103]),
        new("Deleting files", [112]),
        new("A move between log directories", [117]),
        new("Compaction", [122]) { IsLoss = true },
        new("Compaction", [140]),
        new("Recognizing duplicates", [141]),
        new("Collecting client metrics", [206]),
        new("The audit log", [230, 231]),
        new("A share group", [263]) { MustLast = true },
        new("A share group", [3001, 3004]),
        new("A share group", [3007]) { IsLoss = true },
        new("A dead letter queue", [260]) { IsLoss = true },
        new("The scrubber", [861, 863]),
        new("Tiered storage", [4553, 4554, 4555]) { IsLoss = true },
        new("The backup", [4706, 4709, 4720, 9200]) { IsLoss = true },
        new("A refill from the backup", [9206, 9209, 9210]) { IsLoss = true },
        new("Allocating memory", [9100]) { MustLast = true },
        new("Allocating memory", [9101, 9102, 9106]),
    ];

    private static readonly FrozenDictionary<int, Kind> KindsById = Kinds
        .SelectMany(static kind => kind.Ids, KeyValuePair.Create)
        .ToFrozenDictionary(static each => each.Value, static each => each.Key);

    // Two messages that are further apart are about different incidents.
    private static readonly long PauseMs = 3 * (long)Limits.RepeatedWarning.TotalMilliseconds;

    // A time and not a count: each fetcher, peer or partition logs the same outage.
    private static readonly long LastingMs = 2 * (long)Limits.RepeatedWarning.TotalMilliseconds;

    private readonly Lock gate = new();
    private readonly SortedDictionary<int, (WorkFailure Failure, long FirstMs)> latest = [];

    /// <summary>Returns whether messages with an event id are kept.</summary>
    public static bool Keeps(int id) => KindsById.ContainsKey(id);

    /// <summary>Adds a message whose id is kept.</summary>
    public void Add(int id, string message)
    {
        long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        Kind kind = KindsById[id];
        lock (gate)
        {
            bool goesOn = latest.TryGetValue(id, out (WorkFailure Failure, long FirstMs) last) && nowMs - last.Failure.LastMs <= PauseMs;
            var failure = new WorkFailure(kind.Work, SafeText.OneLine(message, MessageLength), id)
            {
                Count = goesOn ? last.Failure.Count + 1 : 1,
                LastMs = nowMs,
                IsLoss = kind.IsLoss,
            };
            latest[id] = (failure, goesOn ? last.FirstMs : nowMs);
        }
    }

    /// <summary>Returns the failures, by event id.</summary>
    public IReadOnlyList<WorkFailure> Read()
    {
        lock (gate)
            return
            [
                .. from each in latest.Values
                where !KindsById[each.Failure.Id].MustLast || each.Failure.LastMs - each.FirstMs >= LastingMs
                select each.Failure,
            ];
    }

    private sealed record Kind(string Work, int[] Ids)
    {
        /// <summary>Gets whether the message is normal for a moment, as while another node restarts.</summary>
        public bool MustLast { get; init; }

        public bool IsLoss { get; init; }
    }
}
