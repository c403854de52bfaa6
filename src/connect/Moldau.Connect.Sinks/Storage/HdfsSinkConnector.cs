using Moldau.ObjectStores;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Reads the configuration of Confluent's sinks for HDFS 2 and HDFS 3, and writes over WebHDFS.</summary>
internal sealed class HdfsSinkConnector() : StorageSinkConnector([])
{
    private static readonly ConfigDef Keys = new ConfigDef()
        .Define(
            "hdfs.url",
            ConfigType.String,
            null,
            "The NameNode, as webhdfs://HOST:9870 or swebhdfs://HOST:9871. Add ?user=NAME for another user than the worker's."
        )
        .Define("store.url", ConfigType.String, null, "The newer name of hdfs.url.")
        .Define(
            "format.class",
            ConfigType.Class,
            "io.confluent.connect.hdfs.avro.AvroFormat",
            "JsonFormat, AvroFormat, ParquetFormat or StringFormat, in any package."
        )
        .Define("storage.class", ConfigType.Class, "io.confluent.connect.hdfs.storage.HdfsStorage", "The storage, of which there is one.")
        .Refuse("hive.integration", "false", "Create an external table, and add new folders with MSCK REPAIR TABLE.")
        .Refuse("hdfs.authentication.kerberos", "false", "WebHDFS is used with simple authentication.")
        .Refuse("topic.capture.groups.regex", null, "Use the transformation RegexRouter.")
        .Ignore("The offsets are committed to Kafka, so there is no write-ahead log.", "logs.dir")
        .Ignore("WebHDFS needs no files of Hadoop.", "hadoop.conf.dir", "hadoop.home")
        .Include(SharedKeys);

    public override ConfigDef Config => Keys;

    public override StorageSettings SettingsOf(ConnectConfig config) =>
        new(config) { NamesLastOffset = true, Values = FileFormat.Of(config, "format.class", LinesOf(config)) };

    public override StoreSettings StoreOf(ConnectConfig config)
    {
        string key = config.IsSet("store.url") ? "store.url" : "hdfs.url";
        if (Uri.TryCreate(config.GetString(key), UriKind.Absolute, out Uri? url) && url.Scheme is "webhdfs" or "swebhdfs")
            return Parse(config, url.OriginalString, key);
        throw new ConfigException(
            key,
            $"this sink speaks WebHDFS, not Hadoop's RPC. Use the NameNode's dfs.namenode.http-address, usually webhdfs://{(url?.Host is { Length: > 0 } host ? host : "HOST")}:9870"
        );
    }
}
