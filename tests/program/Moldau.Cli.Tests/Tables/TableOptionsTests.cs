using Moldau.Broker;
using Moldau.Commands.Tables;
using Moldau.Configuration;
using Moldau.Hosting.Services;
using Moldau.Hosting.Services.Tables;
using Moldau.Metadata.Configuration;

namespace Moldau.Cli.Tests.Tables;

/// <summary>Tests how the keys <c>moldau.tables.*</c> are read, without a node or a request.</summary>
public sealed class TableOptionsTests
{
    private const string Place = "moldau.tables.places=s3://bucket/lake",
        Catalog = "moldau.tables.catalog.lake.uri=https://catalog.example";

    [Theory]
    [InlineData("did you mean moldau.tables.places", "moldau.tables.place=/lake")]
    [InlineData("moldau.tables.places: …@bucket/lake: ", "moldau.tables.places=/lake,s3://user:SECRET@bucket/lake")]
    [InlineData("moldau.tables.places: s3://bucket: its query", "moldau.tables.places=s3://bucket?key=SECRET")]
    [InlineData("s3:/bucket: a URL has two slashes", "moldau.tables.places=s3:/bucket?key=SECRET")]
    [InlineData("~/lake: only a shell expands", "moldau.tables.places=~/lake")]
    [InlineData("moldau.tables.places", "moldau.tables.places=/one,,/two")]
    [InlineData("did you mean moldau.tables.storage.aws.secret.access.key", Place, "moldau.tables.storage.aws.secret.acess.key=SECRET")]
    [InlineData("moldau.tables.storage.s3.region: ", Place, "moldau.tables.storage.s3.region=no where")]
    [InlineData("moldau.tables.storage.s3.bucket.name: the URLs", Place, "moldau.tables.storage.s3.bucket.name=other")]
    [InlineData("Missing configuration moldau.tables.catalog.lake.uri", Place, "moldau.tables.catalog.lake.token=SECRET")]
    [InlineData("did you mean moldau.tables.catalog.lake.token", Place, Catalog, "moldau.tables.catalog.lake.tokn=SECRET")]
    [InlineData("did you mean moldau.tables.catalog.NAME.uri", Place, "moldau.tables.catalog.uri=https://catalog.example")]
    [InlineData("moldau.tables.catalog.lake.uri: expected", Place, "moldau.tables.catalog.lake.uri=https://a:SECRET@catalog.example")]
    [InlineData("moldau.tables.registry.url: expected", Place, "moldau.tables.registry.url=https://a:SECRET@registry.example")]
    [InlineData("Missing configuration moldau.tables.registry.url", Place, "moldau.tables.registry.token=SECRET")]
    [InlineData("would not be encrypted", "moldau.tables.places=lake", "moldau.tables.storage.s3.server.side.encryption=AES256")]
    [InlineData("moldau.tables.memory.bytes", Place, "moldau.tables.memory.bytes=1000")]
    public void A_wrong_key_is_named_without_its_secret(string expected, params string[] sets)
    {
        string message = Assert.Throws<ConfigException>(() => Load(sets)).Message;
        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain("SECRET", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("moldau.tables.catalog.lake.uri has no effect without moldau.tables.places", Catalog)]
    [InlineData("moldau.tables.storage.hdfs.user is accepted and has no effect here", Place, "moldau.tables.storage.hdfs.user=ann")]
    public void A_key_without_effect_gets_a_warning(string expected, params string[] sets) => Assert.Equal([expected], Load(sets).Warnings);

    [Fact]
    public void Places_credentials_and_catalogs_are_read_and_secrets_are_not_described()
    {
        const string Pair = "hdfs://cluster/lake?endpoint=http://one:9870,http://two:9870";
        NodeConfiguration configuration = Load(
            $"{Place}, {Pair}",
            "moldau.tables.storage.aws.secret.access.key=SECRET",
            "moldau.tables.storage.hdfs.user=ann",
            Catalog,
            "moldau.tables.catalog.lake.credential=id:SECRET",
            "moldau.tables.registry.url=http://registry.example",
            "moldau.tables.registry.user.info=ann:SECRET"
        );
        TableOptions options = TableOptions.Find(configuration.Options.Values)!;
        Assert.Empty(configuration.Warnings);
        Assert.Equal(["s3://bucket/lake", Pair], options.Places);
        Assert.Equal("SECRET", options.StoreKeys["storage.aws.secret.access.key"]);
        Assert.Equal("id:SECRET", options.Catalogs["lake"].Get(TableCatalogKeys.Credential));
        Assert.DoesNotContain(
            new ConfigDescriber(new ConfigLayers(configuration.Options.FileValues(), catalog: BuiltInServices.Keys)).Broker(),
            static each => $"{each.Value} {string.Join(' ', each.Synonyms)}".Contains("SECRET", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void The_pattern_for_the_buckets_of_S3_Tables_is_a_place() =>
        Assert.Empty(Load("moldau.tables.places=s3://*--table-s3?region=eu-west-1").Warnings);

    [Fact]
    public void A_relative_folder_and_a_path_of_Hadoop_become_absolute() =>
        Assert.Equal(
            [Path.GetFullPath("lake"), "file:///data/lake"],
            TableOptions.Find(Load("moldau.tables.places=lake,file:/data/lake").Options.Values)!.Places
        );

    [Fact]
    public void A_worker_takes_its_keys_from_the_file_of_a_node_and_names_the_others()
    {
        NodeConfiguration configuration = TableWorkerCommand.LoadKeys(
            $"process.roles=broker\r\n{Place}\r\nmoldau.tables.memory.bytes=10000000\r\n",
            [new("moldau.tables.memory.bytes", "20000000")]
        );
        Assert.Equal(20_000_000, configuration.Options.Values.Get(TableKeys.MemoryBytes));
        Assert.EndsWith("ignores process.roles", Assert.Single(configuration.Warnings), StringComparison.Ordinal);
    }

    private static NodeConfiguration Load(params string[] sets) =>
        NodeConfiguration.Load(null, sets.Select(NodeConfiguration.ParseSet), null, BuiltInServices.All);
}
