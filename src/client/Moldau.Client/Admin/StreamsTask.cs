namespace Moldau.Client.Admin;

/// <summary>Defines what a member of a streams group does with a task.</summary>
public enum StreamsTaskRole
{
    /// <summary>The member processes the records of the task.</summary>
    Active,

    /// <summary>The member keeps a copy of the task's state.</summary>
    Standby,

    /// <summary>The member restores the state of the task, which it will process.</summary>
    Warmup,
}

/// <summary>Represents a task of a member of a streams group.</summary>
/// <param name="Role">What the member does with the task.</param>
/// <param name="Subtopology">The part of the topology that the task runs.</param>
/// <param name="Partition">The partition of the source topics that the task reads.</param>
public sealed record StreamsTask(StreamsTaskRole Role, string Subtopology, int Partition)
{
    /// <summary>Returns the name of the task as in Kafka Streams, for example <c>0_3</c>.</summary>
    public override string ToString() => $"{Subtopology}_{Partition}";
}
