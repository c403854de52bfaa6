using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Moldau.Client.EntityFrameworkCore;
using Moldau.Client.EntityFrameworkCore.Adding;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Adds the tables of outbox and inbox to a model, so that they come with its migrations and follow its naming conventions.</summary>
public static class KafkaModelExtensions
{
    internal const int NameLength = 255;
    internal const int ErrorLength = 2000;

    /// <summary>Adds the tables of the outbox. Call it in <c>OnModelCreating</c>.</summary>
    /// <param name="model">The model.</param>
    /// <param name="schema">The schema of the tables; null for that of the model.</param>
    public static ModelBuilder AddOutboxTables(this ModelBuilder model, string? schema = null)
    {
        EntityTypeBuilder<KafkaOutboxRecord> record = Table<KafkaOutboxRecord>(model, schema);
        record.Property(static row => row.Topic).HasMaxLength(NameLength);
        record.Property(static row => row.Error).HasMaxLength(ErrorLength);
        // Refuses a SaveChanges that is repeated because the response to its commit was lost.
        record.HasIndex(static row => row.MessageId).IsUnique();
        // Waiting, scheduled, parked and sent rows are separate ranges of this index, so that no query reads past the others.
        record.HasIndex(static row => new
        {
            row.Batch,
            row.DueAtMs,
            row.Id,
        });

        EntityTypeBuilder<KafkaOutboxRelay> relay = Table<KafkaOutboxRelay>(model, schema);
        relay.Property(static row => row.Id).ValueGeneratedNever();
        relay.Property(static row => row.RelayId).HasMaxLength(NameLength);
        relay.Property(static row => row.StopReason).HasMaxLength(ErrorLength);
        return model;
    }

    /// <summary>Adds the tables of the inbox. Call it in <c>OnModelCreating</c>.</summary>
    /// <inheritdoc cref="AddOutboxTables" path="/param"/>
    public static ModelBuilder AddInboxTables(this ModelBuilder model, string? schema = null)
    {
        Table<KafkaInboxRecord>(model, schema)
            .HasKey(static row => new
            {
                row.PartitionId,
                row.Offset,
                row.Fingerprint,
            });

        EntityTypeBuilder<KafkaInboxPartition> partition = Table<KafkaInboxPartition>(model, schema);
        partition.Property(static row => row.Id).ValueGeneratedNever();
        partition.Property(static row => row.Group).HasMaxLength(NameLength);
        partition.Property(static row => row.Topic).HasMaxLength(NameLength);

        EntityTypeBuilder<KafkaInboxMessage> message = Table<KafkaInboxMessage>(model, schema);
        message.Property(static row => row.Id).ValueGeneratedNever();
        message.HasIndex(static row => row.ExpiresAtMs);
        return model;
    }

    /// <summary>Returns the outbox of a context that is not that of the scope, such as one from an <c>IDbContextFactory</c>.</summary>
    /// <exception cref="InvalidOperationException">No outbox was added for the context's type and database.</exception>
    public static Outbox GetOutbox(this DbContext context) => Outbox.Of(context);

    /// <summary>Lets the outbox take part in the saves and commits of a context whose options do not come from <c>AddDbContext</c>.</summary>
    public static TBuilder UseOutbox<TBuilder>(this TBuilder options)
        where TBuilder : DbContextOptionsBuilder
    {
        ((IDbContextOptionsBuilderInfrastructure)options).AddOrUpdateExtension(OutboxExtension.Instance);
        return options;
    }

    // Without a name: naming conventions leave explicit ones as they are.
    private static EntityTypeBuilder<T> Table<T>(ModelBuilder model, string? schema)
        where T : class
    {
        EntityTypeBuilder<T> entity = model.Entity<T>();
        if (schema is not null)
            entity.Metadata.SetSchema(schema);
        return entity;
    }
}
