namespace Moldau.Client.EntityFrameworkCore.Tables;

/// <summary>Represents the only row of the relay's table: its lease, and the last batch that it has formed.</summary>
public class KafkaOutboxRelay
{
    /// <summary>Gets the key, which is always 1.</summary>
    public int Id { get; internal set; }

    /// <summary>Gets the id under which the batches were sent, see <see cref="OutboxOptions.RelayId"/>.</summary>
    public string RelayId { get; internal set; } = "";

    /// <summary>Gets the identity of the database, which its backups and copies share.</summary>
    public Guid DatabaseId { get; internal set; }

    /// <summary>Gets the instance that has the lease; empty if none has.</summary>
    public Guid Owner { get; internal set; }

    /// <summary>Gets the number of the last batch, which only Kafka knows to be committed or not. All earlier ones are committed.</summary>
    public long Batch { get; internal set; }

    /// <summary>Gets the random token of the last batch; empty before the first one.</summary>
    public Guid Token { get; internal set; }

    /// <summary>Gets the token of the batch before the last one.</summary>
    public Guid PreviousToken { get; internal set; }

    /// <summary>Gets why the relay has stopped; null if it has not.</summary>
    public string? StopReason { get; internal set; }

    /// <summary>Gets whether <see cref="OutboxAdmin.ResumeAsync"/> was called, and no relay has acted on that yet.</summary>
    public bool IsResumed { get; internal set; }
}
