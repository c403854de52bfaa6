using Moldau.Streams.Contract;
using Moldau.Streams.Disk;

namespace Moldau.Streams.Assignment;

internal enum Verdict : byte
{
    /// <summary>The member runs its tasks.</summary>
    Run,

    /// <summary>Members with another topology have the tasks. The member gets some when these have stopped.</summary>
    OtherTopology,

    /// <summary>Topics have more partitions than the member knows. It has to look at them, and join again.</summary>
    MorePartitions,
}

/// <summary>Lists the tasks that an instance runs.</summary>
internal sealed record InstanceTasks(InstanceAddress Instance, TaskId[] Tasks);

/// <summary>Represents what the leader tells a member. Later versions may only append fields.</summary>
/// <param name="Incarnation">That of the report of the member.</param>
/// <param name="Fingerprint">That of the plan to which the tasks belong.</param>
/// <param name="PlanSize">The size of that plan.</param>
/// <param name="Verdict">Whether the member takes part.</param>
internal sealed record MemberShare(long Incarnation, long Fingerprint, int PlanSize, Verdict Verdict)
{
    private const byte Version = 1;

    public TaskId[] Active { get; init; } = [];

    /// <summary>Gets the tasks whose changelogs the instance of the member follows, including <see cref="WarmUps"/>.</summary>
    public TaskId[] Standbys { get; init; } = [];

    /// <summary>Gets the tasks that move to the member when it has their state, for which it then requests a rebalance.</summary>
    public TaskId[] WarmUps { get; init; } = [];

    /// <summary>Gets where all tasks are, or will be when their former members have given them up.</summary>
    public InstanceTasks[] Placement { get; init; } = [];

    /// <exception cref="IOException">The bytes are too short.</exception>
    public static MemberShare Read(ReadOnlyMemory<byte> bytes)
    {
        using var reader = new BinaryReader(new ReadOnlyMemoryStream(bytes));
        _ = reader.ReadByte();
        return new MemberShare(reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt32(), (Verdict)reader.ReadByte())
        {
            Active = reader.ReadList(reader.ReadTask),
            Standbys = reader.ReadList(reader.ReadTask),
            WarmUps = reader.ReadList(reader.ReadTask),
            Placement = reader.ReadList(() => new InstanceTasks(InstanceAddress.Read(reader), reader.ReadList(reader.ReadTask))),
        };
    }

    public byte[] ToBytes() =>
        BinaryLists.Write(writer =>
        {
            writer.Write(Version);
            writer.Write(Incarnation);
            writer.Write(Fingerprint);
            writer.Write(PlanSize);
            writer.Write((byte)Verdict);
            writer.WriteList(Active, writer.WriteTask);
            writer.WriteList(Standbys, writer.WriteTask);
            writer.WriteList(WarmUps, writer.WriteTask);
            writer.WriteList(Placement, each =>
            {
                each.Instance.Write(writer);
                writer.WriteList(each.Tasks, writer.WriteTask);
            });
        });
}
