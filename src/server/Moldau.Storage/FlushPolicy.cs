namespace Moldau.Storage;

/// <summary>Specifies when appended records become durable: <c>moldau.durability</c>.</summary>
public enum FlushPolicy
{
    /// <summary>Every append requests a flush. Waiting requests are flushed together (group commit).</summary>
    Fsync,

    /// <summary>
    /// As in Kafka by default: the operating system writes data back when it chooses, and segments are flushed once they are rolled.
    /// </summary>
    PageCache,
}
