namespace Moldau.Coordinators.Groups.Share;

/// <summary>Represents what the share coordinator has of a topic for a group. Immutable.</summary>
/// <param name="Name">The name of the topic.</param>
internal sealed record ShareTopic(string Name)
{
    /// <summary>Gets the partitions whose state exists, in order. Only these can be assigned.</summary>
    public IReadOnlyList<int> Initialized { get; init; } = [];

    /// <summary>Gets the partitions whose state may exist, in order.</summary>
    public IReadOnlyList<int> Initializing { get; init; } = [];

    /// <summary>Gets whether the state is being deleted.</summary>
    public bool IsDeleting { get; init; }

    public bool IsEmpty => Initialized.Count == 0 && Initializing.Count == 0 && !IsDeleting;

    /// <summary>Returns the topic after the state of partitions was requested.</summary>
    public ShareTopic Begin(IEnumerable<int> partitions) =>
        this with
        {
            Initializing = [.. Initializing.Union(partitions).Order()],
            IsDeleting = false,
        };

    /// <summary>Returns the topic after the state of partitions was created.</summary>
    public ShareTopic End(IReadOnlyCollection<int> partitions) =>
        this with
        {
            Initialized = [.. Initialized.Union(partitions).Order()],
            Initializing = [.. Initializing.Except(partitions)],
        };
}
