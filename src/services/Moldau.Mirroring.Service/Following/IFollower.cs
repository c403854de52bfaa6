using Moldau.Client;
using Moldau.Mirroring.Service.Coordinating;
using Moldau.Protocol;

namespace Moldau.Mirroring.Service.Following;

/// <summary>Contains what a pass over offsets, ACLs or schemas works with.</summary>
/// <param name="Host">The coordinator's broker, with the client of this cluster.</param>
/// <param name="Mirror">The mirror. Nothing is done that its owner may not do (<see cref="MirrorHost.Allows"/>).</param>
/// <param name="Source">A client of the source, whose cluster id was checked.</param>
/// <param name="StateLog">Keeps notes (<see cref="StateRecord.Note"/>).</param>
/// <param name="Topics">The topics that are copied: they have their pinned ids at the source, and no ending.</param>
/// <param name="Survey">The latest survey of the topics.</param>
internal sealed record FollowerPass(
    MirrorHost Host,
    Mirror Mirror,
    KafkaClient Source,
    StateLog StateLog,
    IReadOnlyList<MirrorTopic> Topics,
    TopicSurvey Survey
)
{
    /// <summary>Gets when the pass began.</summary>
    public long BeganMs { get; } = Host.NowMs;

    /// <summary>Gets the time of which the schemas are copied; null if there is none yet.</summary>
    public long? SchemasAtMs { get; init; }

    /// <summary>Gets the names of the topics that are about to be promoted; none in an ordinary pass.</summary>
    public IReadOnlySet<string> Final { get; init; } = new HashSet<string>();

    /// <summary>Gets whether the promotion waits for nothing else, so that its offsets no longer wait for other topics.</summary>
    public bool IsDecisive { get; init; }

    /// <summary>Gets the ends that the source had for the final topics just before the pass.</summary>
    public IReadOnlyList<(TopicPartition, long)> FinalEnds { get; init; } = [];
}

/// <summary>Represents the result of a pass.</summary>
/// <param name="Count">The number of groups, ACLs or schemas that follow.</param>
/// <param name="NotCopied">What is left out.</param>
/// <param name="Waits">Why the topics in <see cref="FollowerPass.Final"/> cannot be promoted yet, as clauses.</param>
internal sealed record FollowerResult(int Count, IReadOnlyList<NotCopied> NotCopied, IReadOnlyList<string> Waits)
{
    /// <summary>Gets the time of which the copy now has the state; null if the pass has not changed that time.</summary>
    public long? AsOfMs { get; init; }

    /// <inheritdoc cref="MirrorPoint.Holds"/>
    public IReadOnlyList<PointHold> Holds { get; init; } = [];
}

/// <summary>Copies something that belongs to the topics of one mirror, on the coordinator. It lasts for one revision of the definition.</summary>
internal interface IFollower : IAsyncDisposable
{
    /// <summary>Gets what is copied.</summary>
    CopiedKind Kind { get; }

    /// <summary>Returns the least pause after a pass that has taken some time, which bounds the load on the source.</summary>
    TimeSpan RestAfter(TimeSpan pass);

    /// <summary>Copies what has changed. One pass at a time, which may be interrupted anywhere, and repeated on another node.</summary>
    /// <exception cref="KafkaException">The pass has failed. The status shows the message, and a promotion waits.</exception>
    Task<FollowerResult> PassAsync(FollowerPass pass, CancellationToken cancellation);
}
