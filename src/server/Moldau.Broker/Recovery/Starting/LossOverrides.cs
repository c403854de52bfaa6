using Microsoft.Extensions.Logging;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Replication.Holding;

namespace Moldau.Broker.Recovery.Starting;

/// <summary>Reads the settings with which an operator gives up records at a start, and reports what they have done. Not thread-safe.</summary>
internal sealed partial class LossOverrides(NodeOptions options, ILogger logger)
{
    private readonly LossAcceptance acceptance = new(options.Values.Get(MoldauKeys.RecoveryAcceptLoss) ?? []);
    private readonly List<TopicPartition> accepted = [];
    private string? firstAllowed;

    /// <summary>Gets whether the broker's own file allows unclean elections, which gives up the missing records of all partitions.</summary>
    public bool AllowsAll => options.Values.Get(TopicDefaultKeys.UncleanLeaderElectionEnable);

    /// <summary>Returns the setting that covers some partitions in an incident.</summary>
    public static string SettingFor(IEnumerable<TopicPartition> partitions, string code) =>
        $"{MoldauKeys.RecoveryAcceptLoss.Name}={LossAcceptance.ValueFor(partitions, code)}";

    /// <summary>Returns the setting that covers the missing journals of an incident.</summary>
    public static string SettingForJournal(string code) => $"{MoldauKeys.RecoveryAcceptLoss.Name}={LossAcceptance.Journal}@{code}";

    /// <inheritdoc cref="LossAcceptance.Covers(TopicPartition, string)"/>
    public bool Covers(TopicPartition partition, string code) => acceptance.Covers(partition, code);

    /// <summary>Records that the broker goes on because the setting names a partition.</summary>
    public void Used(TopicPartition partition) => accepted.Add(partition);

    /// <summary>Records an effect of <see cref="AllowsAll"/>.</summary>
    public void UsedAll(string effect) => firstAllowed ??= effect;

    /// <summary>Logs what the settings have done.</summary>
    public void ReportUse()
    {
        if (accepted.Count > 0)
            Accepted(logger, string.Join(", ", accepted));
        if (firstAllowed is not null)
            AllowedAll(logger, firstAllowed);
    }

    /// <summary>Logs the names in the setting that have had no effect.</summary>
    /// <param name="hasLostJournal">Whether this start has gone on without a journal.</param>
    public void ReportUnused(bool hasLostJournal)
    {
        IEnumerable<string> used = accepted.Select(static each => $"{each}").Concat(hasLostJournal ? [LossAcceptance.Journal] : []);
        IEnumerable<string> items = options.Values.Get(MoldauKeys.RecoveryAcceptLoss) ?? [];
        string[] unused = [.. items.Select(static item => item.Split('@')[0].Trim()).Except(used)];
        if (unused.Length > 0)
            Unused(logger, string.Join(", ", unused));
    }

    [LoggerMessage(
        816,
        LogLevel.Warning,
        "As moldau.recovery.accept.loss says, this broker gives up any records that it lacks of {Partitions}"
    )]
    private static partial void Accepted(ILogger logger, string partitions);

    [LoggerMessage(
        817,
        LogLevel.Warning,
        "moldau.recovery.accept.loss has no effect on {Partitions}: no such partition is held with that code. Remove these names, or "
            + "copy the value from the latest message about the partition"
    )]
    private static partial void Unused(ILogger logger, string partitions);

    [LoggerMessage(
        818,
        LogLevel.Warning,
        "Because this node's configuration has unclean.leader.election.enable=true, {Effect}. The setting stays in force: as the active "
            + "controller, this node would elect stale replicas of other topics too. If it was meant for this start only, remove it and "
            + "restart the node now. moldau.recovery.accept.loss gives up the records of single partitions"
    )]
    private static partial void AllowedAll(ILogger logger, string effect);
}
