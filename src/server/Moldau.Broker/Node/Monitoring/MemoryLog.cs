using Microsoft.Extensions.Logging;
using Moldau.Runtime;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Logs the shortages of a memory budget, at most once a minute for each share. Thread-safe.</summary>
internal sealed class MemoryLog(MemoryBudget memory, TimeProvider time, ILogger logger)
{
    private readonly Dictionary<MemoryShare, WarningLimiter> shortages = memory.Shares.ToDictionary(
        static share => share,
        _ => new WarningLimiter(time, Limits.RepeatedWarning)
    );
    private readonly Dictionary<StateAccount, WarningLimiter> refusals = memory.State.Accounts.ToDictionary(
        static account => account,
        _ => new WarningLimiter(time, Limits.RepeatedWarning)
    );
    private readonly WarningLimiter failures = new(time, Limits.RepeatedWarning, burst: 3);

    /// <summary>Begins to log.</summary>
    public void Start()
    {
        memory.Exhausted += Exhausted;
        memory.OutOfMemory += OutOfMemory;
        memory.State.Refused += Refused;
        memory.State.Exceeded += () => logger.StateExceedsShare(memory.State.DescribeNeed(isExhausted: false));
    }

    private void Exhausted(MemoryShare share)
    {
        if (shortages[share].ShouldLog(out int times))
            logger.MemoryShort(share.Name, share.Used, share.Limit, share.Waiting, times);
    }

    private void Refused(StateAccount account)
    {
        StateMemory state = memory.State;
        if (refusals[account].ShouldLog(out int times))
            logger.StateRefused(
                account.Name,
                times,
                state.Share.Used,
                state.Share.Limit,
                account.Bytes + account.Headroom,
                state.NewClientsLimit
            );
    }

    private void OutOfMemory(string work)
    {
        if (failures.ShouldLog(out int times))
            logger.OutOfMemory(work, times, memory.Bytes);
    }
}
