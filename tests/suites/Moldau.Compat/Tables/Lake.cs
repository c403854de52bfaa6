using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Compat.Tables;

/// <summary>Holds the readers, MinIO and HDFS for all tests of tables, which run in turn. Each starts when the first test needs it.</summary>
[CollectionDefinition(nameof(Lake))]
public sealed class Lake : ICollectionFixture<Lake>, IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private LakeReader? _spark;
    private LakeReader? _pyiceberg;
    private StoreServer? _minio;
    private StoreServer? _hdfs;
    private int _catalogs;

    // Nodes and workers inherit it. They get their keys from settings.
    public Lake() => Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");

    /// <summary>Starts a store, or skips the test.</summary>
    internal static Task<StoreServer> StartAsync(StoreServerKind kind)
    {
        Require(StoreServer.Absence(kind));
        return StoreServer.StartAsync(kind, TestContext.Current.CancellationToken);
    }

    /// <summary>Returns the one MinIO: Hadoop keeps its client for a bucket as long as Spark runs.</summary>
    internal async Task<StoreServer> MinioAsync() => _minio ??= await StartAsync(StoreServerKind.Minio);

    internal async Task<StoreServer> HdfsAsync() => _hdfs ??= await StartAsync(StoreServerKind.Hdfs);

    /// <summary>Starts Spark without waiting for it, or skips the test.</summary>
    internal void RequireSpark()
    {
        Require(LakePeer.SparkAbsence);
        _spark ??= LakeReader.StartSpark(_folder.Path);
    }

    /// <summary>Starts pyiceberg without waiting for it, or skips the test.</summary>
    internal void RequirePyiceberg()
    {
        Require(LakePeer.PythonAbsence);
        _pyiceberg ??= LakeReader.StartPyiceberg();
    }

    /// <summary>Returns the rows of a statement in Spark.</summary>
    internal Task<JsonElement[]> SqlAsync(string statement) => _spark!.AskAsync(statement);

    /// <summary>Returns the rows of a statement, sorted, each with blanks between its columns.</summary>
    internal async Task<string[]> LinesAsync(string statement) =>
        [
            .. (await SqlAsync(statement))
                .Select(static row => string.Join(' ', row.EnumerateObject().Select(static each => each.Value)))
                .Order(),
        ];

    /// <summary>Returns the rows of a table in a folder, as pyiceberg reads them.</summary>
    internal Task<JsonElement[]> ScanAsync(string location) => _pyiceberg!.AskAsync(new { location, statistics = false });

    /// <summary>Returns the bounds and counts of each column in each file of a table, and whether they hold.</summary>
    internal Task<JsonElement[]> StatisticsAsync(string location) => _pyiceberg!.AskAsync(new { location, statistics = true });

    /// <summary>Gives Spark a Hadoop catalog for the tables in a folder, and returns its name.</summary>
    internal Task<string> FolderCatalogAsync(string warehouse) =>
        CatalogAsync([
            "type=hadoop",
            $"warehouse={warehouse}",
            .. warehouse.StartsWith("s3", StringComparison.Ordinal) ? [$"hadoop.fs.s3a.endpoint={_minio!.Endpoint}"] : (string[])[],
        ]);

    /// <summary>Gives Spark a catalog with some properties, and returns its name.</summary>
    internal async Task<string> CatalogAsync(params string[] properties)
    {
        string name = $"lake{++_catalogs}";
        await SqlAsync($"SET spark.sql.catalog.{name}=org.apache.iceberg.spark.SparkCatalog");
        // With its cache, Spark does not see the commits of others for 30 seconds.
        foreach (string property in properties.Append("cache-enabled=false"))
            await SqlAsync($"SET spark.sql.catalog.{name}.{property}");
        return name;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable started in new IAsyncDisposable?[] { _spark, _pyiceberg, _minio, _hdfs }.OfType<IAsyncDisposable>())
            await started.DisposeAsync();
        _folder.Dispose();
    }

    private static void Require(string? absence)
    {
        if (absence != null)
            Assert.Skip(absence);
    }
}
