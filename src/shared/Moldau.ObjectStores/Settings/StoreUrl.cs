using static Moldau.ObjectStores.StoreKeys;

namespace Moldau.ObjectStores;

/// <summary>Represents the short form of a store: the keys that its URL stands for, and the prefix of its objects.</summary>
internal sealed record StoreUrl(StoreKind Kind, string KeyPrefix, Dictionary<string, string> Keys)
{
    private const string Forms = "a folder, file:///FOLDER, s3://BUCKET/PREFIX, azure://CONTAINER/PREFIX or webhdfs://HOST:PORT/FOLDER";

    private static readonly (StoreKind Kind, string Name, string Key)[] Parameters =
    [
        (StoreKind.S3, "endpoint", S3Endpoint),
        (StoreKind.S3, "region", Region),
        (StoreKind.S3, "path-style", PathStyle),
        (StoreKind.Azure, "endpoint", AzureEndpoint),
        (StoreKind.Azure, "account", Account),
        (StoreKind.Hdfs, "endpoint", HdfsEndpoints),
        (StoreKind.Hdfs, "user", HdfsUser),
        // A path cannot stand for a key.prefix that ends without a slash.
        .. Enum.GetValues<StoreKind>().Select(static kind => (kind, "key-prefix", Prefix)),
    ];

    public static StoreUrl Parse(string text)
    {
        if (text.Length > 0 && !text.Contains("://", StringComparison.Ordinal))
            return new StoreUrl(StoreKind.Directory, "", new() { [Root] = text });
        if (!Uri.TryCreate(text, UriKind.Absolute, out Uri? url) || url.Fragment.Length > 0)
            throw Wrong($"expected {Forms}");
        bool namesContainer = url.Scheme is "abfs" or "abfss" or "wasb" or "wasbs" && !url.UserInfo.Contains(':');
        if (url.UserInfo.Length > 0 && !namesContainer)
            throw Wrong("it is shown in logs, and may have no user or password. Give credentials in keys or environment variables");
        StoreUrl parsed = WithoutQuery(url);
        foreach (
            string[] pair in url.Query.TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries).Select(static p => p.Split('=', 2))
        )
        {
            (StoreKind Kind, string Name, string Key)[] own = Array.FindAll(Parameters, each => each.Kind == parsed.Kind);
            if (Array.Find(own, each => each.Name == pair[0]).Key is not { } key || pair.Length < 2)
                throw Wrong($"its query may have only {string.Join(", ", own.Select(static each => each.Name + "="))}");
            parsed.Keys[key] = Uri.UnescapeDataString(pair[1]);
        }
        return parsed;
    }

    /// <summary>Returns the URL that names the objects of some settings, and how to reach them.</summary>
    public static string Format(StoreSettings settings)
    {
        bool isPath = settings.Prefix is [] or [.., '/'];
        string place = settings.Kind switch
        {
            StoreKind.Directory => "file://" + PathOf(Path.GetFullPath(settings.Text(Root)!).Replace(Path.DirectorySeparatorChar, '/')),
            StoreKind.S3 => $"s3://{settings.Text(Bucket)}",
            StoreKind.Azure => $"azure://{settings.Text(Container)}",
            _ => $"webhdfs://{new Uri(settings.Text(HdfsEndpoints)!.Split(',')[0]).Authority}{PathOf(settings.Text(HdfsRoot)!)}",
        };
        string[] query =
        [
            .. from each in Parameters
            let value = each.Key != Prefix ? settings.Text(each.Key)
            : isPath ? null
            : settings.Prefix
            where each.Kind == settings.Kind && value is not null
            select $"{each.Name}={Escape(value)}",
        ];
        return place + (isPath ? PathOf(settings.Prefix) : "") + (query.Length > 0 ? "?" + string.Join('&', query) : "");

        static string PathOf(string path) => ("/" + Escape(path.Trim('/'))).TrimEnd('/');
        static string Escape(string text) =>
            Uri.EscapeDataString(text).Replace("%2F", "/", StringComparison.Ordinal).Replace("%3A", ":", StringComparison.Ordinal);
    }

    private static StoreUrl WithoutQuery(Uri url)
    {
        string path = Uri.UnescapeDataString(url.AbsolutePath).Trim('/');
        string prefix = path.Length > 0 ? path + "/" : "";
        return url.Scheme switch
        {
            "file" when url.Host.Length == 0 || OperatingSystem.IsWindows() => new(
                StoreKind.Directory,
                "",
                new() { [Root] = url.LocalPath }
            ),
            "file" => throw Wrong("a path follows three slashes, as in file:///var/lib/store"),
            "s3" or "s3a" when url.Port < 0 => new(StoreKind.S3, prefix, new() { [Bucket] = url.Host }),
            "azure" or "az" when url.Port < 0 => new(StoreKind.Azure, prefix, new() { [Container] = url.Host }),
            "s3" or "s3a" or "azure" or "az" => throw Wrong(
                "it begins with the bucket or container. Give the server as ?endpoint=http://HOST:PORT"
            ),
            "abfs" or "abfss" or "wasb" or "wasbs" => new(StoreKind.Azure, prefix, HadoopAzureKeys(url)),
            "hdfs" or "webhdfs" or "swebhdfs" => new(
                StoreKind.Hdfs,
                "",
                new() { [HdfsRoot] = "/" + path, [HdfsEndpoints] = NameNode(url) }
            ),
            "gs" => throw Wrong(StoreSettings.GoogleAdvice),
            _ => throw Wrong($"expected {Forms}"),
        };
    }

    // abfss://CONTAINER@ACCOUNT.dfs.core.windows.net. The account's blob service has the same objects.
    private static Dictionary<string, string> HadoopAzureKeys(Uri url) =>
        url.UserInfo.Length > 0 && url.Host.Split('.', 3) is [var account, "dfs" or "blob", var domain]
            ? new()
            {
                [Container] = url.UserInfo,
                [Account] = account,
                [AzureEndpoint] = $"https://{account}.blob.{domain}",
            }
            : throw Wrong($"expected {url.Scheme}://CONTAINER@ACCOUNT.dfs.core.windows.net/PREFIX");

    // The port of hdfs:// is that of Hadoop's RPC, which says nothing about the one for HTTP.
    private static string NameNode(Uri url) =>
        url.Scheme == "swebhdfs"
            ? $"https://{url.Host}:{(url.Port < 0 ? 9871 : url.Port)}"
            : $"http://{url.Host}:{(url.Port < 0 || url.Scheme == "hdfs" ? 9870 : url.Port)}";

    private static StoreSettingException Wrong(string reason) => new(null, reason);
}
