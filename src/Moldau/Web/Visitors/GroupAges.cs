using Moldau.Broker.Scheduling;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Commands.Connecting;
using Moldau.Commands.Groups;
using Moldau.Protocol.Transport;

namespace Moldau.Web.Visitors;

/// <summary>
/// Measures for one visitor how many seconds groups are behind. That reads records, and lasts until a timeout while a coordinator is down,
/// so it runs in the background and its result serves several pages. Thread-safe.
/// </summary>
internal sealed class GroupAges(IClusterAccess cluster, IScheduler scheduler)
{
    private const int GroupsMax = 1000;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30),
        LongestValidity = TimeSpan.FromMinutes(2),
        LongestWait = TimeSpan.FromMilliseconds(500);

    private readonly Lock gate = new();
    private (string Group, long Seconds)[] latest = [];
    private long? measuredAt;
    private bool isMeasuring;

    /// <summary>Returns the age of the oldest unread record of each group; nothing while there is no recent result.</summary>
    public async Task<IReadOnlyList<(string Group, long Seconds)>> ReadAsync()
    {
        if (TryBegin())
            await scheduler.Start("console group ages", RefreshAsync).EndsWithinAsync(LongestWait, scheduler);
        lock (gate)
            return IsYoungerThan(LongestValidity) ? latest : Array.Empty<(string Group, long Seconds)>();
    }

    private bool TryBegin()
    {
        lock (gate)
        {
            if (isMeasuring || IsYoungerThan(Interval))
                return false;
            isMeasuring = true;
            return true;
        }
    }

    private bool IsYoungerThan(TimeSpan age) => measuredAt is { } at && scheduler.Time.GetElapsedTime(at) < age;

    private async Task RefreshAsync()
    {
        (string Group, long Seconds)[] found = [];
        try
        {
            found = await MeasureAsync();
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException or ObjectDisposedException)
        {
            // The overview tells what is wrong with the cluster, or the visitor has left.
        }
        finally
        {
            lock (gate)
            {
                latest = found;
                measuredAt = scheduler.Time.GetTimestamp();
                isMeasuring = false;
            }
        }
    }

    private async Task<(string Group, long Seconds)[]> MeasureAsync()
    {
        IReadOnlyList<GroupListing> groups = await cluster.Admin.Groups.FindAsync(new GroupFilter(), cluster.Cancellation);
        List<GroupLag> lags = await LagTotals.ReadAsync(cluster, [.. groups.Take(GroupsMax)]);
        return [.. (await GroupDelay.ReadAsync(cluster, lags)).Select(static each => (each.Key, each.Value.Seconds ?? 0))];
    }
}
