using System.Globalization;
using Moldau.ObjectStores;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Reads the configuration of Confluent's S3 sink.</summary>
internal sealed class S3SinkConnector(IReadOnlyList<IStoreProvider> providers) : StorageSinkConnector(providers)
{
    private const string ProviderKey = "s3.credentials.provider.class";
    private const string AvroClass = "io.confluent.connect.s3.format.avro.AvroFormat";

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
        .Define("store.kafka.keys", ConfigType.Boolean, "false", "Whether the keys are written too, to files of their own.")
        .Define("keys.format.class", ConfigType.Class, AvroClass, "The format of the files with keys.")
        .Define("store.kafka.headers", ConfigType.Boolean, "false", "Whether the headers are written too, to files of their own.")
        .Define("headers.format.class", ConfigType.Class, AvroClass, "The format of the files with headers.")
        .Define("tombstone.encoded.partition", ConfigType.String, "tombstone", "The folder for tombstones.", static name =>
            (string)name is { Length: > 0 } text && Partitioner.Escape(text.Replace('=', '_')) == text.Replace('=', '_')
                ? null
                : "must be the name of one folder"
        )
        .Choose(
            "s3.acl.canned",
            "",
            [
                "",
                "private",
                "public-read",
                "public-read-write",
                "authenticated-read",
                "log-delivery-write",
                "bucket-owner-read",
                "bucket-owner-full-control",
                "aws-exec-read",
            ],
            "The canned ACL of the objects."
        )
        .Define(
            ProviderKey,
            ConfigType.Class,
            "com.amazonaws.auth.DefaultAWSCredentialsProviderChain",
            "One of the standard classes of AWS's SDKs for Java. It applies if the two keys are not set."
        )
        .Refuse("s3.sse.customer.key", null, "Use s3.ssea.name.")
        .Refuse("s3.object.tagging", "false", "Objects get no tags.")
        .Refuse("s3.proxy.url", null, "Set HTTPS_PROXY for the worker.")
        .Ignore(SinkChecks.Retries, "s3.part.retries", "s3.retry.backoff.ms")
        .Ignore(
            "It only tunes Confluent's connector.",
            "s3.compression.level",
            "s3.elastic.buffer.enable",
            "s3.elastic.buffer.init.capacity",
            "s3.wan.mode",
            "s3.http.send.expect.continue"
        )
        .Include(SharedKeys)
        .Choose(
            "behavior.on.null.values",
            "fail",
            ["fail", "ignore", "write"],
            "Whether a tombstone is a bad record, is left out, or has its key written to the folder for tombstones."
        );

    public override ConfigDef Config => Keys;

    public override StorageSettings SettingsOf(ConnectConfig config)
    {
        LineOptions lines = LinesOf(config);
        StorageSettings settings = new(config)
        {
            NamesLastOffset = false,
            Values = FileFormat.Of(config, "format.class", lines),
            Keys = config.GetBoolean("store.kafka.keys") ? FileFormat.Of(config, "keys.format.class", lines) : null,
            Headers = config.GetBoolean("store.kafka.headers") ? FileFormat.Of(config, "headers.format.class", lines) : null,
            TombstoneFolder = config.GetString("tombstone.encoded.partition"),
        };
        if (settings is { Tombstones: TombstoneMode.Write, Keys: null })
            throw new ConfigException("behavior.on.null.values", "write needs store.kafka.keys=true, because a tombstone has only a key");
        if (settings.Headers is ByteArrayFormat)
            throw new ConfigException("headers.format.class", "headers are a list, and ByteArrayFormat holds only bytes");
        return settings;
    }

    public override StoreSettings StoreOf(ConnectConfig config)
    {
        string url =
            $"s3://{Uri.EscapeDataString(config.GetString("s3.bucket.name"))}?region={Uri.EscapeDataString(config.GetString("s3.region"))}";
        string endpoint = config.GetStringOrNull("store.url") ?? "";
        string pathStyle = config.GetBoolean("s3.path.style.access.enabled") ? "true" : "false";
        string partSize = config.IsSet("s3.part.size") ? config.GetInt("s3.part.size").ToString(CultureInfo.InvariantCulture) : "";
        return Parse(
            config,
            endpoint.Length > 0 ? $"{url}&endpoint={Uri.EscapeDataString(endpoint)}&path-style={pathStyle}" : url,
            endpoint.Length > 0 ? "store.url" : "s3.bucket.name",
            Passed("aws.access.key.id", "storage.aws.access.key.id"),
            Passed("aws.secret.access.key", "storage.aws.secret.access.key"),
            Passed("s3.ssea.name", "storage.s3.server.side.encryption"),
            Passed("s3.sse.kms.key.id", "storage.s3.sse.kms.key.id"),
            Passed("s3.acl.canned", "storage.s3.acl.canned"),
            new("s3.part.size", "storage.s3.multipart.upload.part.size", partSize),
            new(ProviderKey, "storage.aws.credentials.provider.class", ProviderOf(config))
        );

        StoreKey Passed(string origin, string name) => new(origin, name, config.GetString(origin));
    }

    protected override LineOptions LinesOf(ConnectConfig config) =>
        new(
            config.GetString("s3.compression.type") == "gzip",
            config.GetString("format.bytearray.extension"),
            // Parsing would trim a separator such as a tab.
            config.Originals.GetValueOrDefault("format.bytearray.separator") ?? "\n"
        );

    // The store has the names of version 2 of the SDK for Java. As in Confluent's sink, the two keys come before a provider.
    private static string ProviderOf(ConnectConfig config)
    {
        string given = config.GetString(ProviderKey);
        string provider = given.Split('.')[^1] switch
        {
            "" or "DefaultAWSCredentialsProviderChain" or "DefaultCredentialsProvider" => "",
            "WebIdentityTokenCredentialsProvider" or "WebIdentityTokenFileCredentialsProvider" => "WebIdentityTokenFileCredentialsProvider",
            "EC2ContainerCredentialsProviderWrapper" => IsInContainer()
                ? "ContainerCredentialsProvider"
                : "InstanceProfileCredentialsProvider",
            var same
            and (
                "EnvironmentVariableCredentialsProvider"
                or "ProfileCredentialsProvider"
                or "ContainerCredentialsProvider"
                or "InstanceProfileCredentialsProvider"
                or "AnonymousCredentialsProvider"
            ) => same,
            _ => throw new ConfigException(
                ProviderKey,
                $"{given} is none of AWS's providers for the environment, a profile, a web identity, a container or an instance. "
                    + "Set aws.access.key.id and aws.secret.access.key, or give the worker a role"
            ),
        };
        return config.GetString("aws.access.key.id").Length > 0 ? "" : provider;
    }

    private static bool IsInContainer() =>
        Environment.GetEnvironmentVariable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") is not null
        || Environment.GetEnvironmentVariable("AWS_CONTAINER_CREDENTIALS_FULL_URI") is not null;
}
