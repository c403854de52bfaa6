using System.Globalization;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore.Sending;

/// <summary>Represents the record that is committed in one Kafka transaction with a batch. The default stands for no record.</summary>
internal readonly record struct Progress(Guid DatabaseId, long Batch, Guid Token)
{
    private const string Remedy = "OutboxAdmin.ResumeAsync";

    public static Progress Of(KafkaOutboxRelay relay) => new(relay.DatabaseId, relay.Batch, BatchToken.Plain(relay.Token));

    /// <exception cref="RelayStoppedException">The text is no progress.</exception>
    public static Progress Parse(string text) =>
        text.Split(' ') is [var database, var batch, var token, ..]
        && Guid.TryParse(database, out Guid databaseId)
        && long.TryParse(batch, CultureInfo.InvariantCulture, out long number)
        && Guid.TryParse(token, out Guid tokenId)
            ? new Progress(databaseId, number, tokenId)
            : throw new RelayStoppedException("its topic has a record that no relay has written. Set another OutboxOptions.RelayId");

    public override string ToString() => FormattableString.Invariant($"{DatabaseId} {Batch} {Token}");

    /// <summary>Returns why the cluster's progress does not belong to a database; null if it is its last batch or the one before.</summary>
    public string? MismatchWith(KafkaOutboxRelay relay)
    {
        if (Token == BatchToken.Plain(relay.Token) || Token == BatchToken.Plain(relay.PreviousToken))
            return null;
        string topic = $"topic '{ProgressTopic.NameOf(relay.RelayId)}'";
        if (Token == Guid.Empty)
            return $"the database has sent batches until {TimeOf(relay.Batch)}, but {topic} has none. This is another cluster, it was restored, or the topic was deleted. To continue with this cluster, call {Remedy}";
        if (DatabaseId != relay.DatabaseId)
            return $"{topic} belongs to another database, such as that of production. Set another OutboxOptions.RelayId. Only if that database is gone for good, call {Remedy}";
        return Batch < relay.Batch
            ? $"the database has sent batches until {TimeOf(relay.Batch)}, but {topic} ends at {TimeOf(Batch)}: the cluster was restored to an earlier time, and lacks records. {Remedy} sends those again that are still in the table"
            : $"{topic} has batches until {TimeOf(Batch)}, but the database ends at {TimeOf(relay.Batch)}: it was restored to an earlier time, or is a copy. Give a copy its own OutboxOptions.RelayId. Then {Remedy} sends the waiting records, some of which may have been sent before";
    }

    private static string TimeOf(long batch) =>
        batch == 0 ? "its first start" : DateTimeOffset.FromUnixTimeMilliseconds(batch).ToString("u", CultureInfo.InvariantCulture);
}

/// <summary>The exception for a relay that must not send, because database and cluster do not match.</summary>
internal sealed class RelayStoppedException(string reason) : Exception(reason);
