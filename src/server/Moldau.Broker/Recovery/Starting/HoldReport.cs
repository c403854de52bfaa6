using Microsoft.Extensions.Logging;
using Moldau.Protocol;
using Moldau.Replication.Holding;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Recovery.Starting;

/// <summary>Describes a replica that is held back.</summary>
/// <param name="Name">The partition.</param>
/// <param name="Directory">The path of its log directory.</param>
/// <param name="Note">What it waits for.</param>
/// <param name="Reason">Why.</param>
/// <param name="Away">The brokers that have not told what their replicas have.</param>
/// <param name="HasOthers">Whether the partition has other replicas.</param>
internal sealed record HeldPartition(TopicPartition Name, string Directory, HoldNote Note, string Reason, int[] Away, bool HasOthers);

/// <summary>
/// Tells the operator about held replicas, with the least destructive remedy first: once in the log, and as damage in the node's report,
/// so that the cluster counts as unhealthy until the hold ends. Not thread-safe.
/// </summary>
internal sealed partial class HoldReport(DamageTable damage, ILogger logger)
{
    /// <summary>Maximum number of partitions in a message. Its setting must fit into a command's argument, 128 KiB on Linux.</summary>
    private const int NamesPerMessage = 200;

    private const string GoOn = "To go on with the records that are here or in a backup,";

    private readonly OrderedDictionary<TopicPartition, HeldPartition> reported = [];

    /// <summary>Reports the end of all holds but the given ones.</summary>
    public void Retain(IEnumerable<TopicPartition> held)
    {
        foreach (TopicPartition gone in reported.Keys.Except(held).ToList())
            End(gone, "the replica is no longer on this broker, or its directory is offline");
    }

    /// <summary>Reports the holds that are new.</summary>
    public void Add(List<HeldPartition> held)
    {
        List<HeldPartition> added = held.FindAll(each => reported.GetValueOrDefault(each.Name)?.Note != each.Note);
        foreach (HeldPartition[] same in added.GroupBy(static each => each.Note).SelectMany(static all => all.Chunk(NamesPerMessage)))
            Held(logger, same.Length, same[0].Name.ToString(), same[0].Directory, same[0].Reason, RemedyFor(same));
        foreach (HeldPartition each in added)
            Announce(reported[each.Name] = each, isOver: false, RemedyFor([each]));
    }

    /// <summary>Reports the end of a hold, if there was one.</summary>
    public void End(TopicPartition name, string reason)
    {
        if (reported.Remove(name, out HeldPartition? ended))
            Announce(ended, isOver: true, reason);
    }

    private static string RemedyFor(HeldPartition[] held)
    {
        string away = string.Join(", ", held.SelectMany(static each => each.Away).Distinct().Order());
        string first =
            held[0].Note.Hold == Hold.ForReplicas
                ? $"bring these brokers and their disks back: {away}. To give up what only they have, unregister them, or"
            : Array.Find(held, static each => each.HasOthers) is { Name: var name }
                ? "put the latest directory back if you have it. Or stop this broker, let another replica lead each held partition, as "
                    + $"with 'moldau topic elect {name.Topic} --partition {name.Partition} --unclean', and start the broker again. "
                    + GoOn
            : $"put the latest directory back if you have it. {GoOn}";
        return $"{first} restart this broker with {LossOverrides.SettingFor(held.Select(static each => each.Name), held[0].Note.Code)}";
    }

    [LoggerMessage(
        804,
        LogLevel.Warning,
        "This broker holds back {Logs} of its partitions, such as {Example} in {Directory}, because {Reason}. It serves all others. As "
            + "docs/runbooks/held-partitions.md explains, {Remedy}"
    )]
    private static partial void Held(ILogger logger, int logs, string example, string directory, string reason, string remedy);

    private void Announce(HeldPartition held, bool isOver, string remedy) =>
        damage.Report(
            new DamagedFile(
                Path.Join(held.Directory, held.Name.ToString()),
                $"the partition is held back, because {held.Reason}",
                isOver,
                remedy
            )
            {
                IsTracked = true,
                HeldPartition = held.Name.ToString(),
            }
        );
}
