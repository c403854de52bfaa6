using Moldau.Client;
using Moldau.Mirroring.Hosting.Coordinating;
using Moldau.Protocol;

namespace Moldau.Mirroring.Hosting.Following;

/// <summary>Contains what a pass over offsets, ACLs or schemas works with.</summary>
/// <param name="Host">The coordinator's broker, with the client of this cluster.</param>
/// <param name="Mirror">The mirror. Nothing is done that its owner may not do (<see cref="MirrorHost.Allows"/>).</param>
/// <param name="Source">A client of the source, whose cluster id was checked.</param>
/// <param name="StateLog">Keeps notes (<see cref="StateRecord.Note"/>).</param>
/// <param name="Topics">The topics that are copied: they have their pinned ids at the source, and no ending.</param>
/// <param name="Final">The names of those that are about to be promoted; none in an ordinary pass.</param>
internal sealed record FollowerPass(
    MirrorHost Host,
    Mirror Mirror,
    KafkaClient Source,
    StateLog StateLog,
    IReadOnlyList<MirrorTopic> Topics,
    IReadOnlySet<string> Final
)
{
    /// <summary>Gets the ends that the source had for the final topics just before the pass.</summary>
    public IReadOnlyList<(TopicPartition, long)> FinalEnds { get; init; } = [];
}

/// <summary>Represents the result of a pass.</summary>
/// <param name="Count">The number of groups, ACLs or schemas that follow.</param>
/// <param name="NotCopied">What is left out.</param>
/// <param name="Waits">Why the topics in <see cref="FollowerPass.Final"/> cannot be promoted yet, as clauses.</param>
internal sealed record FollowerResult(int Count, IReadOnlyList<NotCopied> NotCopied, IReadOnlyList<string> Waits);

/// <summary>Copies something that belongs to the topics of one mirror, on the coordinator. It lasts for one revision of the definition.</summary>
internal interface IFollower : IAsyncDisposable
{
    /// <summary>Gets what is copied.</summary>
    CopiedKind Kind { get; }

    /// <summary>Copies what has changed. One pass at a time, which may be interrupted anywhere, and repeated on another node.</summary>
    /// <exception cref="KafkaException">The pass has failed. The status shows the message, and a promotion waits.</exception>
    Task<FollowerResult> PassAsync(FollowerPass pass, CancellationToken cancellation);
}
