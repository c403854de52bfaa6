using Moldau.Streams.Contract;
using Moldau.Streams.Disk;

namespace Moldau.Streams.Assignment;

/// <summary>Identifies an instance, which has a member for each of its threads.</summary>
/// <param name="Id">The id, which is kept with the state.</param>
/// <param name="Endpoint">Where the application answers queries; empty if it has not said so.</param>
internal sealed record InstanceAddress(Guid Id, string Endpoint)
{
    public static InstanceAddress Read(BinaryReader reader) => new(new Guid(reader.ReadBytes(16)), reader.ReadString());

    public void Write(BinaryWriter writer)
    {
        writer.Write(Id.ToByteArray());
        writer.Write(Endpoint);
    }
}

/// <summary>Describes the state of a task on the disk of an instance.</summary>
/// <param name="Task">The task.</param>
/// <param name="Offsets">The sum of the changelog offsets of its stores.</param>
/// <param name="IsCurrent">
/// Whether the instance runs the task, or is near the end of its changelogs. Offsets alone cannot tell that: members join at different times.
/// </param>
internal readonly record struct TaskProgress(TaskId Task, long Offsets, bool IsCurrent)
{
    /// <summary>The records by which state may lag, so that a task can move to it without a pause that matters.</summary>
    public const long LagMax = 10_000;
}

/// <summary>Represents what a member tells the leader. Later versions may only append fields, so that versions can be mixed.</summary>
/// <param name="Instance">Its instance.</param>
/// <param name="Incarnation">A random number, by which a static member recognizes the assignment of its predecessor.</param>
/// <param name="Plan">Its topology.</param>
/// <param name="Standbys">The number of standbys that it wants for each task.</param>
/// <param name="Tasks">The tasks that it has.</param>
/// <param name="State">The state of its instance.</param>
internal sealed record MemberReport(
    InstanceAddress Instance,
    long Incarnation,
    GroupPlan Plan,
    int Standbys,
    TaskId[] Tasks,
    TaskProgress[] State
)
{
    private const byte Version = 1;

    /// <exception cref="IOException">The bytes are too short.</exception>
    public static MemberReport Read(ReadOnlyMemory<byte> bytes)
    {
        using var reader = new BinaryReader(new ReadOnlyMemoryStream(bytes));
        _ = reader.ReadByte();
        return new MemberReport(
            InstanceAddress.Read(reader),
            reader.ReadInt64(),
            GroupPlan.Read(reader),
            reader.ReadInt32(),
            reader.ReadList(reader.ReadTask),
            reader.ReadList(() => new TaskProgress(reader.ReadTask(), reader.Read7BitEncodedInt64(), reader.ReadBoolean()))
        );
    }

    public byte[] ToBytes() =>
        BinaryLists.Write(writer =>
        {
            writer.Write(Version);
            Instance.Write(writer);
            writer.Write(Incarnation);
            Plan.Write(writer);
            writer.Write(Standbys);
            writer.WriteList(Tasks, writer.WriteTask);
            writer.WriteList(State, progress =>
            {
                writer.WriteTask(progress.Task);
                writer.Write7BitEncodedInt64(progress.Offsets);
                writer.Write(progress.IsCurrent);
            });
        });
}

/// <summary>Reads and writes the ids of tasks.</summary>
internal static class TaskIdFormat
{
    public static TaskId ReadTask(this BinaryReader reader) => new(reader.Read7BitEncodedInt(), reader.Read7BitEncodedInt());

    public static void WriteTask(this BinaryWriter writer, TaskId task)
    {
        writer.Write7BitEncodedInt(task.SubTopology);
        writer.Write7BitEncodedInt(task.Partition);
    }
}
