namespace Moldau.Storage.Scheduling;

/// <summary>
/// Limits the rate at which the new replicas of a directory gain on their leaders. What a partition gets meanwhile does not count,
/// so that each replica catches up, however busy it is. Thread-safe.
/// </summary>
public sealed class ReassignmentPace
{
    private readonly IoScheduler io;
    private readonly Lock gate = new();
    private TimeSpan paidUntil;

    internal ReassignmentPace(IoScheduler io) => this.io = io;

    /// <summary>Gets the present limit, which is infinite unless producers compete for the volume.</summary>
    public double BytesPerSecond => io.BackgroundBytesPerSecond is < long.MaxValue and var rate ? rate : double.PositiveInfinity;

    /// <summary>Gets for how long the new replicas have to wait before they fetch again.</summary>
    public TimeSpan Delay
    {
        get
        {
            lock (gate)
                return paidUntil - io.Now is { Ticks: > 0 } delay ? delay : TimeSpan.Zero;
        }
    }

    /// <summary>Counts appended bytes that have brought a new replica closer to its leader than it has ever been.</summary>
    public void Gained(int bytes)
    {
        (TimeSpan now, TimeSpan price) = (io.Now, TimeSpan.FromSeconds(bytes / BytesPerSecond));
        lock (gate)
            paidUntil = (paidUntil > now ? paidUntil : now) + price;
    }
}
