using Moldau.Connect.Avro;
using Moldau.ObjectStores;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Writes records as files into an object store. S3 and HDFS differ only in their keys and in the names of the files.</summary>
internal abstract class StorageSinkConnector(IReadOnlyList<IStoreProvider> providers) : SinkConnector
{
    protected static readonly ConfigDef SharedKeys = new ConfigDef()
        .Require(
            "flush.size",
            ConfigType.Int,
            "The number of records of a partition after which its files are written.",
            ConfigDef.Between(1)
        )
        .Define(
            "rotate.interval.ms",
            ConfigType.Long,
            "-1",
            "The files of a partition are written when a record's time is this far after that of their first."
        )
        .Define(
            "rotate.schedule.interval.ms",
            ConfigType.Long,
            "-1",
            "The files are written at this interval of the clock, counted from midnight in timezone."
        )
        .Define("topics.dir", ConfigType.String, "topics", "The folder that has a folder for each topic.")
        .Define("file.delim", ConfigType.String, "+", "What separates topic, partition and offset in a file's name.", static text =>
            ((string)text).Contains('/') ? "must have no slash" : null
        )
        .Define(
            "filename.offset.zero.pad.width",
            ConfigType.Int,
            "10",
            "The digits of an offset in a file's name.",
            ConfigDef.Between(0, 20)
        )
        .Choose(
            "schema.compatibility",
            "NONE",
            ["NONE", "BACKWARD", "FORWARD", "FULL"],
            "With NONE and FORWARD, each change of the schema begins new files. Otherwise a record that only lacks optional fields does not."
        )
        .Choose("behavior.on.null.values", "fail", ["fail", "ignore"], "Whether a tombstone is a bad record, or is left out.")
        .Define("replace.null.with.default", ConfigType.Boolean, "false", "Whether a null becomes the default of its field.")
        .Choose("parquet.codec", "snappy", ["snappy", "gzip", "zstd", "none", "uncompressed"], "The compression of Parquet files.")
        .Choose("avro.codec", "null", ["null", "deflate", "snappy"], "The compression of Avro files.")
        .Choose(
            "json.decimal.format",
            "BASE64",
            ["BASE64", "NUMERIC"],
            "Whether decimals in JSON files are their unscaled bytes, or numbers."
        )
        .Refuse("directory.delim", "/", "Folders are separated by slashes.")
        .Ignore(SinkChecks.Retries, "max.retries", "retry.backoff.ms")
        .Ignore("A partition's files are written when they are due.", "shutdown.timeout.ms")
        .Include(Partitioner.Config)
        .Include(AvroOptions.Config)
        .WithLicenceKeys();

    public IReadOnlyList<IStoreProvider> Providers => providers;

    /// <summary>Gets how many files a task keeps open. A partition may open as many again while it is written.</summary>
    public int OpenFilesMax { get; init; } = 10_000;

    public override SinkTask CreateTask() => new StorageSinkTask(this);

    public override ValueTask<IReadOnlyList<ConfigProblem>> ValidateAsync(
        ConnectConfig config,
        IConnectorContext context,
        CancellationToken cancellation
    ) =>
        SinkChecks.Collect(() =>
        {
            _ = StoreOf(config);
            StorageSettings settings = SettingsOf(config);
            List<ConfigProblem> warnings = [.. settings.Partitioner.Warnings];
            if (settings.Values is LineFormat)
                return warnings;
            SinkChecks.RequireSchemas(config, "This format");
            if (LinesOf(config).IsCompressed)
                warnings.AddRange(SinkChecks.WithoutEffect(config, "on this format, which has a codec of its own", "s3.compression.type"));
            return warnings;
        });

    /// <exception cref="ConfigException">The keys contradict each other.</exception>
    public abstract StorageSettings SettingsOf(ConnectConfig config);

    /// <summary>Returns the store, with <c>topics.dir</c> as its prefix, so that nothing is ever written outside.</summary>
    /// <exception cref="ConfigException">The keys of the store are invalid.</exception>
    public abstract StoreSettings StoreOf(ConnectConfig config);

    /// <param name="url">The address of the store.</param>
    /// <param name="urlKey">The key to blame for it.</param>
    /// <param name="keys">The keys of the store. Those with empty values are left out.</param>
    protected static StoreSettings Parse(ConnectConfig config, string url, string urlKey, params StoreKey[] keys)
    {
        string folder = config.GetString("topics.dir").Trim('/');
        StoreKey[] all = [.. keys, new("topics.dir", "key.prefix", folder.Length == 0 ? "" : folder + "/")];
        try
        {
            return StoreSettings.Parse(
                url,
                all.Where(static key => key.Value.Length > 0).ToDictionary(static key => key.Name, static key => key.Value)
            )!;
        }
        catch (StoreSettingException invalid)
        {
            throw new ConfigException(Array.Find(all, key => key.Name == invalid.Key)?.Origin ?? urlKey, invalid.Reason);
        }
    }

    protected virtual LineOptions LinesOf(ConnectConfig config) => new();

    /// <summary>Represents a setting of the store.</summary>
    /// <param name="Origin">The key of the connector that it comes from.</param>
    protected sealed record StoreKey(string Origin, string Name, string Value);
}
