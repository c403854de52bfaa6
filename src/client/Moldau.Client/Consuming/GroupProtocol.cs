namespace Moldau.Client.Consuming;

/// <summary>Defines how the members of a group share partitions (<c>group.protocol</c>).</summary>
public enum GroupProtocol
{
    /// <summary>The members compute the assignment, with one of the <see cref="ConsumerOptions.Assignors"/>.</summary>
    Classic,

    /// <summary>
    /// The coordinator computes the assignment, and only partitions that change their owner pause (KIP-848). Needs Apache Kafka 4.0 or later,
    /// or Moldau. The brokers decide on the session timeout and the heartbeat interval.
    /// </summary>
    Consumer,
}
