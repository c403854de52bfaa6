using Moldau.ObjectStores;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Reads the configuration of Confluent's S3 sink.</summary>
internal sealed class S3SinkConnector(IReadOnlyList<IStoreProvider> providers) : StorageSinkConnector(providers)
{
    private static readonly ConfigDef Keys = new ConfigDef()
        .Require("s3.bucket.name", ConfigType.String, "The bucket.")
        .Define("s3.region", ConfigType.String, "us-west-2", "The region.")
        .Define("store.url", ConfigType.String, null, "The address of an S3-compatible service.")
        .Define(
            "s3.path.style.access.enabled",
            ConfigType.Boolean,
            "true",
            "Whether the bucket is named in the path of store.url, instead of its host."
        )
        .Define("aws.access.key.id", ConfigType.String, "", "The access key. Without one, the worker's own AWS credentials are used.")
        .Define("aws.secret.access.key", ConfigType.Password, "", "The secret key.")
        .Define("s3.part.size", ConfigType.Int, "26214400", "The bytes in a part of an upload.", ConfigDef.Between(5 << 20, 1 << 30))
        .Choose("s3.ssea.name", "", ["", "AES256", "aws:kms"], "The server-side encryption.")
        .Define("s3.sse.kms.key.id", ConfigType.String, "", "The key for aws:kms.")
        .Require("format.class", ConfigType.Class, "JsonFormat, AvroFormat, ParquetFormat or ByteArrayFormat, in any package.")
        .Choose("s3.compression.type", "none", ["none", "gzip"], "The compression of files with JSON or bytes.")
        .Define("format.bytearray.extension", ConfigType.String, ".bin", "The end of the names of files with bytes.", static text =>
            ((string)text).Contains('/') ? "must have no slash" : null
        )
        .Define(
            "format.bytearray.separator",
            ConfigType.String,
            null,
            "What follows each value in files with bytes. The default is a line feed."
        )
        .Define("storage.class", ConfigType.Class, "io.confluent.connect.s3.storage.S3Storage", "The storage, of which there is one.")
        .Refuse("store.kafka.keys", "false", "Put the key's fields into the value.")
        .Refuse("store.kafka.headers", "false", "Only values are written.")
        .Refuse("s3.acl.canned", null, "Use a bucket policy.")
        .Refuse("s3.sse.customer.key", null, "Use s3.ssea.name.")
        .Refuse("s3.object.tagging", "false", "Objects get no tags.")
        .Refuse("s3.proxy.url", null, "Set HTTPS_PROXY for the worker.")
        .Refuse(
            "s3.credentials.provider.class",
            "com.amazonaws.auth.DefaultAWSCredentialsProviderChain",
            "Set the two keys, or give the worker a role."
        )
        .Ignore(SinkChecks.Retries, "s3.part.retries", "s3.retry.backoff.ms")
        .Ignore(
            "It only tunes Confluent's connector.",
            "s3.compression.level",
            "s3.elastic.buffer.enable",
            "s3.elastic.buffer.init.capacity",
            "s3.wan.mode",
            "s3.http.send.expect.continue"
        )
        .Include(SharedKeys);

    public override ConfigDef Config => Keys;

    public override bool NamesLastOffset => false;

    public override StoreSettings StoreOf(ConnectConfig config)
    {
        string endpoint = config.GetStringOrNull("store.url") is { Length: > 0 } url
            ? $"&endpoint={Uri.EscapeDataString(url)}&path-style={(config.GetBoolean("s3.path.style.access.enabled") ? "true" : "false")}"
            : "";
        return Parse(
            config,
            $"s3://{Uri.EscapeDataString(config.GetString("s3.bucket.name"))}?region={Uri.EscapeDataString(config.GetString("s3.region"))}{endpoint}",
            endpoint.Length > 0 ? "store.url" : "s3.bucket.name",
            ("aws.access.key.id", "storage.aws.access.key.id"),
            ("aws.secret.access.key", "storage.aws.secret.access.key"),
            ("s3.part.size", "storage.s3.multipart.upload.part.size"),
            ("s3.ssea.name", "storage.s3.server.side.encryption"),
            ("s3.sse.kms.key.id", "storage.s3.sse.kms.key.id")
        );
    }
}
