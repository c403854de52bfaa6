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
            if (settings.Signals.Topic is { } topic)
                SignalConsumer.OptionsOf(topic);
            await using Database database = await Database.OpenAsync(settings.Connection, context, cancellation);
            return await FindProblemsAsync(settings, database, context, cancellation);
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

    private static async Task<List<ConfigProblem>> FindProblemsAsync(
        Settings settings,
        Database database,
        IConnectorContext context,
        CancellationToken cancellation
    )
    {
        Survey survey = await Survey.TakeAsync(database, settings, cancellation);
        LayoutRules rules = await LayoutRules.ReadAsync(database, settings, context.Logger, static (_, _) => { }, cancellation);
        ConfigReview review = await ConfigReview.ReadAsync(settings, survey, new(database, rules), cancellation);
        Publisher publisher = new(database, settings, context.Logger);
        if (settings.IsStreaming)
            await publisher.CheckAsync(survey, cancellation);
        if (review.FindErrors().ToList() is [_, ..] errors)
            return errors;
        TableForecast forecast = new(settings, survey, publisher, context);
        List<ConfigProblem> warnings = [.. review.FindWarnings(), .. forecast.FindIncomplete()];
        if (settings.IsStreaming && await new Slot(database, settings, context).FindSharingAsync(cancellation) is { } sharing)
            warnings.Add(sharing);
        return warnings;
    }
}
