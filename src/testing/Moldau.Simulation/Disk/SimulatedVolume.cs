namespace Moldau.Simulation.Disk;

/// <summary>
/// Gives a simulated disk the timing of a network volume with ext4: one queue, in which an operation waits for its turn under the limits
/// of IOPS and bandwidth, and then takes the latency. A flush that changes a size or a name also waits for a commit of the file system, which
/// concurrent flushes share. Blocking work takes effect at once, and completes when its operations have ended. All limits may change.
/// </summary>
public sealed class SimulatedVolume : Moldau.Runtime.Files.IBlockDevice
{
    private const int OperationBytes = 256 * 1024;

    // Unused capacity is kept for this long.
    private const long BurstTicks = 20 * TimeSpan.TicksPerMillisecond;

    private Queue<Step>? recorded;
    private Commits? commits;
    private double operationsUntil,
        bytesUntil;

    /// <summary>Gets or sets the time of an operation that does not queue.</summary>
    public TimeSpan Latency { get; set; } = TimeSpan.FromMilliseconds(1);

    /// <summary>Gets or sets the operations per second, each of up to 256 KiB.</summary>
    public double Iops { get; set; } = 3000;

    /// <summary>Gets or sets the bandwidth.</summary>
    public double BytesPerSecond { get; set; } = 125e6;

    /// <summary>Gets the operations so far.</summary>
    public long Operations { get; private set; }

    /// <summary>Gets the bytes that were read and written so far.</summary>
    public long Bytes { get; private set; }

    /// <inheritdoc/>
    public (long Operations, long Bytes)? Counts => (Operations, Bytes);

    /// <summary>Gets or sets the target that the system reports. It throttles nothing.</summary>
    public TimeSpan ReadTarget { get; set; }

    /// <summary>Runs blocking work, and calls back when the volume has done what the work has asked of it.</summary>
    internal void Run(SimulatedProcess process, Action work, Action done)
    {
        Queue<Step> steps = recorded = new();
        work();
        recorded = null;
        if (commits?.Process != process)
            commits = new Commits(this, process);
        Continue();

        void Continue()
        {
            if (!steps.TryDequeue(out Step step))
            {
                done();
                return;
            }

            for (; step.IsWriteBack && steps.TryPeek(out Step next) && next.IsWriteBack; step = steps.Dequeue())
                Submit(process, step.Bytes, static () => { });
            if (step.IsCommit)
                commits.Await(Continue);
            else
                Submit(process, step.Bytes, Continue);
        }
    }

    /// <summary>Records a read or a write of the running work. Write-backs in a row do not wait for one another.</summary>
    internal void Transfer(long bytes, bool isWriteBack = false)
    {
        if (bytes > 0)
            recorded?.Enqueue(new Step(bytes, IsCommit: false, isWriteBack));
    }

    /// <summary>Records that the running work needs a commit of the file system.</summary>
    internal void Commit() => recorded?.Enqueue(new Step(0, IsCommit: true));

    private void Submit(SimulatedProcess process, long bytes, Action done)
    {
        long now = process.World.NowTicks,
            operations = (bytes + OperationBytes - 1) / OperationBytes;
        (Operations, Bytes) = (Operations + operations, Bytes + bytes);
        operationsUntil = Math.Max(operationsUntil, now - BurstTicks) + operations / Iops * TimeSpan.TicksPerSecond;
        bytesUntil = Math.Max(bytesUntil, now - BurstTicks) + bytes / BytesPerSecond * TimeSpan.TicksPerSecond;
        process.World.After(new TimeSpan((long)Math.Max(0, Math.Max(operationsUntil, bytesUntil) - now)) + Latency, process, done);
    }

    private readonly record struct Step(long Bytes, bool IsCommit, bool IsWriteBack = false);

    /// <summary>Runs one commit at a time for all that have waited for it: a write of their metadata, and then one of the commit block.</summary>
    private sealed class Commits(SimulatedVolume volume, SimulatedProcess process)
    {
        private List<Action> waiting = [];
        private bool isRunning;

        public SimulatedProcess Process => process;

        public void Await(Action done)
        {
            waiting.Add(done);
            if (!isRunning)
                Begin();
        }

        private void Begin()
        {
            (List<Action> covered, waiting) = (waiting, []);
            isRunning = covered.Count > 0;
            if (isRunning)
                volume.Submit(process, covered.Count * PagedBytes.PageBytes, () => volume.Submit(process, PagedBytes.PageBytes, End));

            void End()
            {
                covered.ForEach(static done => done());
                Begin();
            }
        }
    }
}
