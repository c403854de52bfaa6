using System.Collections.Immutable;
using System.Globalization;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Demoting;

/// <summary>Represents a broker or log directory that was found slow.</summary>
/// <param name="Broker">The id of the broker.</param>
/// <param name="BrokerEpoch">Its epoch. A restart ends the demotion.</param>
/// <param name="Directory">The log directory; null for the whole broker.</param>
/// <param name="Relapses">How often it was demoted again soon after a probation.</param>
public sealed record Demotion(int Broker, long BrokerEpoch, Uuid? Directory, int Relapses);

/// <summary>
/// Represents the current demotions, and says what they mean for a partition. They are a cluster-wide config in the metadata log, so that
/// leaders and the next controller know them, and any node can replay them (docs/design/replication.md#demotion). Immutable.
/// </summary>
public sealed class DemotionSet
{
    /// <summary>The set without demotions.</summary>
    public static readonly DemotionSet Empty = new(null);

    /// <summary>The fewest replicas that a demotion leaves in an ISR, whatever <c>min.insync.replicas</c> allows.</summary>
    internal const int IsrMin = 2;

    private readonly string? text;

    private DemotionSet(string? text)
    {
        this.text = text;
        All = [.. (text ?? "").Split(',').Select(Parse).OfType<Demotion>()];
    }

    /// <summary>Gets the demotions. Entries that cannot be read are left out: their replicas are then treated like any others.</summary>
    public ImmutableArray<Demotion> All { get; }

    /// <summary>Returns the record that replaces all demotions.</summary>
    public static MetadataRecord RecordOf(ImmutableArray<Demotion> demotions) =>
        new(
            new ConfigRecord
            {
                ResourceType = (sbyte)ConfigResource.ClusterDefault.Type,
                ResourceName = ConfigResource.ClusterDefault.Name,
                Name = MoldauKeys.Demoted.Name,
                Value = demotions.IsEmpty ? null : string.Join(',', demotions.Select(Format)),
            },
            0
        );

    /// <summary>Returns the demotions of an image; this instance if they are the same.</summary>
    public DemotionSet Update(MetadataImage image)
    {
        string? next = image.Configs.Of(ConfigResource.ClusterDefault).GetValueOrDefault(MoldauKeys.Demoted.Name);
        return next == text ? this : new DemotionSet(next);
    }

    /// <summary>Returns whether a directory of a broker is demoted, or the whole broker.</summary>
    public bool Covers(int broker, Uuid? directory)
    {
        foreach (Demotion demotion in All)
        {
            if (demotion.Broker == broker && (demotion.Directory is null || demotion.Directory == directory))
                return true;
        }

        return false;
    }

    /// <summary>Returns whether a replica is demoted. It then leads only if no other one can.</summary>
    public bool Covers(PartitionRegistration partition, int replica) => !All.IsEmpty && Covers(replica, partition.DirectoryOf(replica));

    /// <summary>
    /// Returns whether a replica has to stay out of the ISR: it is demoted, and the partition does not need it. It is needed as soon as
    /// another replica is missing. Leaders and the controller both apply this rule, so that such a return waits for no decision.
    /// </summary>
    public bool KeepsOut(PartitionRegistration partition, int replica, int minIsr)
    {
        if (!Covers(partition, replica) || IsAwaited(partition, replica))
            return false;
        int others = 0;
        foreach (int other in partition.Replicas)
        {
            if (Covers(partition, other) || partition.AddingReplicas.Contains(other))
                continue;
            if (!partition.Isr.Contains(other))
                return false;
            others++;
        }

        return others >= Math.Max(minIsr, IsrMin);
    }

    // A reassignment ends when the added replicas are in sync, and one to fewer replicas when all remaining ones are.
    private static bool IsAwaited(PartitionRegistration partition, int replica) =>
        !partition.RemovingReplicas.Contains(replica)
        && (partition.AddingReplicas.Contains(replica) || partition.AddingReplicas.Length < partition.RemovingReplicas.Length);

    private static string Format(Demotion demotion) =>
        string.Create(CultureInfo.InvariantCulture, $"{demotion.Broker}:{demotion.BrokerEpoch}:{demotion.Directory}:{demotion.Relapses}");

    // Further fields are for later releases.
    private static Demotion? Parse(string entry)
    {
        Uuid id = default;
        return
            entry.Split(':') is [var broker, var epoch, var directory, var relapses, ..]
            && int.TryParse(broker, NumberStyles.None, CultureInfo.InvariantCulture, out int brokerId)
            && long.TryParse(epoch, NumberStyles.None, CultureInfo.InvariantCulture, out long brokerEpoch)
            && byte.TryParse(relapses, NumberStyles.None, CultureInfo.InvariantCulture, out byte count)
            && (directory.Length == 0 || Uuid.TryParse(directory, out id))
            ? new Demotion(brokerId, brokerEpoch, directory.Length == 0 ? null : id, count)
            : null;
    }
}
