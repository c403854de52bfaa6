using System.Diagnostics;
using System.Numerics;
using Moldau.Load.Startup;
using Moldau.Processes;

namespace Moldau.Load.Compare.Brokers;

/// <summary>Reserves the last core of this process for brokers, and confines this process to the others until it is disposed.</summary>
internal sealed class CoreSplit : IAsyncDisposable
{
    private const string Taskset = "taskset";

    private readonly ulong all,
        brokers;

    private CoreSplit(ulong all)
    {
        this.all = all;
        brokers = 1UL << BitOperations.Log2(all);
    }

    /// <exception cref="LoadUsageException">The system is not Linux, or has only one core.</exception>
    public static async Task<CoreSplit> BeginAsync()
    {
        using var own = Process.GetCurrentProcess();
        ulong cores = OperatingSystem.IsLinux() ? (ulong)own.ProcessorAffinity : 0;
        if (BitOperations.PopCount(cores) < 2)
            throw new LoadUsageException("the cells with the broker on one core need Linux and two cores");
        var split = new CoreSplit(cores);
        await ConfineAsync(cores & ~split.brokers);
        return split;
    }

    /// <summary>Returns a program that runs on the brokers' core from its start, so that its runtime sees one core.</summary>
    public NodeProgram Pin(NodeProgram program) => new PinnedProgram(program, brokers);

    public async ValueTask DisposeAsync() => await ConfineAsync(all);

    // Process.ProcessorAffinity would move only the first thread.
    private static async Task ConfineAsync(ulong cores) =>
        (await ChildProcess.RunAsync(Taskset, ["--all-tasks", "--pid", $"{cores:x}", $"{Environment.ProcessId}"])).Succeeded();

    private sealed class PinnedProgram(NodeProgram inner, ulong cores) : NodeProgram
    {
        public override string Name => inner.Name;

        public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => inner.PrepareAsync(setup, token);

        public override ProcessStartInfo Start(NodeSetup setup)
        {
            ProcessStartInfo start = inner.Start(setup);
            start.ArgumentList.Insert(0, $"{cores:x}");
            start.ArgumentList.Insert(1, start.FileName);
            start.FileName = Taskset;
            return start;
        }
    }
}
