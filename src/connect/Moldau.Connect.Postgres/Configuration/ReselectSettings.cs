namespace Moldau.Connect.Postgres;

/// <summary>Represents the keys of Debezium's <c>ReselectColumnsPostProcessor</c>.</summary>
internal sealed class ReselectSettings(ConnectConfig config)
{
    public const string ListKey = "post.processors";

    private const string ClassName = "io.debezium.processors.reselect.ReselectColumnsPostProcessor";
    private const string Columns = "Regular expressions for the whole of SCHEMA.TABLE:COLUMN, to name the columns that are";

    private static readonly ConfigDef Keys = new ConfigDef()
        .Require("type", ConfigType.String, "The class.", static name =>
            (string)name == ClassName ? null : $"only {ClassName} is supported, because other post-processors are Java classes"
        )
        .Define("reselect.columns.include.list", ConfigType.String, null, $"{Columns} read again.")
        .Define("reselect.columns.exclude.list", ConfigType.String, null, $"{Columns} not read again.")
        .Define("reselect.unavailable.values", ConfigType.Boolean, "true", "Whether unchanged TOAST values are read.")
        .Define("reselect.null.values", ConfigType.Boolean, "true", "Whether NULLs are read again.")
        .Define("reselect.use.event.key", ConfigType.Boolean, "false", "Whether the row is found by the record's key.")
        .Choose("reselect.error.handling.mode", "warn", ["warn", "fail"], "Whether a row that cannot be read fails the task.")
        .Refuse("reselect.cache.enabled", "false", "Each change reads its row.");

    public NameFilter Filter { get; } = NameFilter.Read(config, "reselect.columns");

    public bool ReadsUnchanged { get; } = config.GetBoolean("reselect.unavailable.values");

    public bool ReadsNulls { get; } = config.GetBoolean("reselect.null.values");

    public bool UsesRecordKey { get; } = config.GetBoolean("reselect.use.event.key");

    public bool FailsOnError { get; } = config.GetString("reselect.error.handling.mode") == "fail";

    /// <summary>Returns the post-processor of a connector, or null if it has none.</summary>
    /// <exception cref="ConfigException">It has another one, or a key is invalid.</exception>
    public static ReselectSettings? Read(ConnectConfig connector)
    {
        IReadOnlyList<string> aliases = connector.GetList(ListKey);
        if (aliases.Count > 1)
            throw new ConfigException(ListKey, $"may name one post-processor, of the class {ClassName}");
        if (aliases is not [var alias])
            return null;
        // Earlier versions of Debezium have the keys directly behind the alias.
        string prefix = connector.IsSet($"{ListKey}.{alias}.type") ? $"{ListKey}.{alias}." : $"{alias}.";
        IReadOnlyDictionary<string, string> given = connector.WithPrefix(prefix);
        if (Keys.Validate(given) is [var problem, ..])
            throw new ConfigException(prefix + problem.Key, problem.Message);
        return new(Keys.Parse(given));
    }
}
