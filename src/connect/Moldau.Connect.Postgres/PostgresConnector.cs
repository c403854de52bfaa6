namespace Moldau.Connect.Postgres;

/// <summary>Captures the changes of one PostgreSQL database. A replication slot has one reader, so there is one task.</summary>
internal sealed class PostgresConnector : SourceConnector
{
    public override ConfigDef Config => PostgresKeys.All;

    public override string Version => EventSchemas.DebeziumVersion;

    public override SourceTask CreateTask() => new PostgresTask();

    public override bool? SupportsExactlyOnce(ConnectConfig config) => true;

    public override async ValueTask<IReadOnlyList<ConfigProblem>> ValidateAsync(
        ConnectConfig config,
        IConnectorContext context,
        CancellationToken cancellation
    )
    {
        try
        {
            Settings settings = new(config);
            await using Database database = await Database.OpenAsync(settings, context, cancellation);
            Catalog catalog = await Catalog.ReadAsync(database, settings, context.Logger, cancellation);
            List<ConfigProblem> warnings = await catalog.FindWarningsAsync(cancellation);
            if (!settings.IsStreaming)
                return warnings;
            await new Publication(database, settings).PlanAsync(catalog, cancellation);
            if (await new Slot(database, settings, context).FindSharingAsync(cancellation) is { } sharing)
                warnings.Add(sharing);
            return warnings;
        }
        catch (ConfigException invalid)
        {
            return [new(invalid.Key, invalid.Problem)];
        }
        catch (Exception failure) when ((Database.Translate(failure) ?? failure as ConnectException) is { } refusal)
        {
            return [new("database.hostname", refusal.Message)];
        }
    }

    public override ValueTask<bool> AlterOffsetsAsync(
        ConnectConfig config,
        IConnectorContext context,
        IReadOnlyList<SourcePosition> offsets,
        CancellationToken cancellation
    )
    {
        IReadOnlyDictionary<string, object?> own = new Settings(config).Partition;
        foreach ((IReadOnlyDictionary<string, object?> partition, IReadOnlyDictionary<string, object?>? offset) in offsets)
        {
            if (offset is null)
                continue;
            if (!ValueComparer.Instance.Equals(partition, own))
                throw new ConnectException($"This connector reads only the offset of the partition {{\"server\":\"{own["server"]}\"}}.");
            Position.Parse(offset);
        }
        return new(true);
    }
}
