namespace Moldau.ObjectStores.Tests;

/// <summary>Opens stores, and sends no request.</summary>
public sealed class StoreSettingsTests
{
    private const string Key = "storage.azure.account.key=c2VjcmV0";

    [Theory]
    [InlineData("s3://bucket", "", "s3://bucket")]
    [InlineData("s3://bucket/a/b/?region=auto&path-style=false", "a/b/", "s3://bucket/a/b")]
    [InlineData("s3://bucket/prod", "prod/eu-", "s3://bucket/prod/eu-", "key.prefix=eu-")]
    [InlineData("s3://bucket?key-prefix=eu-", "eu-", "s3://bucket/eu-")]
    [InlineData("azure://box/prod?account=me", "prod/", "azure://box/prod", Key)]
    [InlineData("abfss://box@me.dfs.core.windows.net/a%20b", "a b/", "azure://box/a b", Key)]
    [InlineData("hdfs://name:8020/kafka/prod", "", "webhdfs://name:9870/kafka/prod")]
    [InlineData("swebhdfs://name/?user=kafka", "", "swebhdfs://name:9871")]
    public void A_URL_gives_the_prefix_and_the_address(string url, string prefix, string address, params string[] keys)
    {
        using IObjectStore store = OpenUrl(url, Pairs(keys));
        Assert.Equal((prefix, address), (StoreSettings.Parse(url, Pairs(keys))!.Prefix, store.Address));
    }

    [Theory]
    [InlineData("s3://bucket/prod", "s3://bucket/prod")]
    [InlineData("s3://bucket/a%20b?region=auto&endpoint=http://minio:9000", "s3://bucket/a%20b?endpoint=http://minio:9000&region=auto")]
    [InlineData(
        "s3://bucket",
        "s3://bucket/prod?endpoint=http://minio:9000&path-style=true",
        "key.prefix=prod/",
        "storage.s3.endpoint.url=http://minio:9000",
        "storage.s3.path.style.access.enabled=true",
        "storage.aws.secret.access.key=hunter2"
    )]
    [InlineData("s3://bucket/prod", "s3://bucket?key-prefix=prod/eu-", "key.prefix=eu-")]
    [InlineData("abfss://box@me.dfs.core.windows.net/a", "azure://box/a?endpoint=https://me.blob.core.windows.net&account=me", Key)]
    [InlineData("hdfs://a/kafka?endpoint=https://a:1,https://b:1&user=k", "webhdfs://a:1/kafka?endpoint=https://a:1%2Chttps://b:1&user=k")]
    public void The_URL_of_settings_names_the_same_place_without_credentials(string url, string expected, params string[] keys)
    {
        StoreSettings settings = StoreSettings.Parse(url, Pairs(keys))!;
        Assert.Equal(expected, settings.Url);
        Assert.True(StoreSettings.Parse(settings.Url).IsSamePlace(settings));
    }

    [Fact]
    public void The_URL_of_a_folder_keeps_the_characters_of_its_name()
    {
        var settings = StoreSettings.Parse("a #1 $x 50%25?");
        Assert.True(StoreSettings.Parse(settings.Url).IsSamePlace(settings), settings.Url);
    }

    [Fact]
    public void A_folder_is_a_path_or_a_file_URL()
    {
        string path = Path.GetFullPath("a store");
        using IObjectStore relative = OpenUrl("a store", []);
        using IObjectStore byUrl = OpenUrl(new Uri(path).AbsoluteUri, []);
        using IObjectStore byAddress = OpenUrl(relative.Address, []);
        Assert.EndsWith("/a store", relative.Address, StringComparison.Ordinal);
        Assert.Equal([relative.Address, relative.Address], [byUrl.Address, byAddress.Address]);
    }

    [Theory]
    [InlineData("ftp://host/x", null, "expected a folder")]
    [InlineData("gs://bucket/x", null, "HMAC")]
    [InlineData("s3://id:hunter2@bucket/x", null, "no user or password")]
    [InlineData("s3://bucket?secret=hunter2", null, "endpoint=, region=, path-style=")]
    [InlineData("s3://bucket?endpoint=http://id:hunter2@127.0.0.1", null, "without a password")]
    [InlineData("s3://127.0.0.1:9000/bucket", null, "?endpoint=")]
    [InlineData("s3://bucket?path-style=maybe", null, "true or false")]
    [InlineData("abfs://me.dfs.core.windows.net/x", null, "CONTAINER@ACCOUNT")]
    [InlineData("s3://bucket", "key.prefix", "'..'", "key.prefix=../")]
    [InlineData("s3://bucket", "storage.s3.bucket.name", "another value", "storage.s3.bucket.name=other")]
    [InlineData("s3://bucket", "storage.s3.multipart.upload.part.size", "from 5242880", "storage.s3.multipart.upload.part.size=1024")]
    [InlineData("s3://bucket", "storage.s3.storage.class", "cannot be read", "storage.s3.storage.class=GLACIER")]
    [InlineData("s3://bucket", "storage.aws.access.key.id", "missing", "storage.aws.secret.access.key=hunter2")]
    [InlineData(
        "s3://bucket",
        "storage.aws.credentials.provider.class",
        "Java",
        "storage.aws.credentials.provider.class=com.example.Vault"
    )]
    [InlineData("azure://box", "storage.proxy.host", "HTTPS_PROXY", "storage.proxy.host=proxy")]
    [InlineData("azure://box?account=me", "storage.azure.account.key", "Base64", "storage.azure.account.key=hunter2!")]
    [InlineData("azure://box", "storage.azure.connection.string", "no connection string", "storage.azure.connection.string=hunter2")]
    [InlineData("azure://box", "storage.azure.account.key", "together", Key, "storage.azure.sas.token=hunter2")]
    public void A_wrong_setting_names_its_key_and_no_secret(string url, string? key, string reason, params string[] keys)
    {
        StoreSettingException wrong = Assert.Throws<StoreSettingException>(() => OpenUrl(url, Pairs(keys)));
        Assert.Equal(key, wrong.Key);
        Assert.Contains(reason, wrong.Reason, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", wrong.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_missing_provider_names_its_package() =>
        Assert.Contains(
            "Moldau.ObjectStores.S3",
            Assert.Throws<StoreSettingException>(static () => StoreSettings.Parse("s3://bucket").Open(RealScheduler, [])).Message,
            StringComparison.Ordinal
        );
}
