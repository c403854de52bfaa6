using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Groups;
using Moldau.Protocol.Transport;

namespace Moldau.Web.Visitors;

/// <summary>Represents the age of the oldest unread record of each group, or why it is unknown.</summary>
internal sealed record MeasuredAges(IReadOnlyList<(string Group, long Seconds)> Groups, string? Failure = null)
{
    /// <summary>Gets the result of no measurement.</summary>
    public static MeasuredAges None { get; } = new([]);
}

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
    private MeasuredAges latest = MeasuredAges.None;
    private long? measuredAt;
    private bool isMeasuring;

    /// <summary>Returns the latest result; none while there is no recent one.</summary>
    public async Task<MeasuredAges> ReadAsync()
    {
        if (TryBegin())
            await scheduler.Start("console group ages", RefreshAsync).EndsWithinAsync(LongestWait, scheduler);
        lock (gate)
            return IsYoungerThan(LongestValidity) ? latest : MeasuredAges.None;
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
        MeasuredAges found = MeasuredAges.None;
        try
        {
            found = new MeasuredAges(await MeasureAsync());
        }
        catch (KafkaException e)
        {
            found = new MeasuredAges([], e.Message);
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // The visitor has left.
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
        return [.. GroupDelay.Of(lags).Select(static each => (each.Key, each.Value.Seconds ?? 0))];
    }
}
