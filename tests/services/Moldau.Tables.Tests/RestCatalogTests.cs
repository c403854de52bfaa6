using Moldau.ObjectStores;
using Moldau.Tables.Catalogs;
using Moldau.Tables.Working;
using Moldau.Testing;

namespace Moldau.Tables.Tests;

public sealed class RestCatalogTests
{
    private static readonly Uri Address = new("http://catalog.test");
    private static readonly TableDefinition InCatalog = Scene.Definition with { Destination = "catalog://c/a.b/t" };

    [Fact]
    public Task A_refused_token_is_reported_without_the_token() =>
        Scene.RunAsync(async scene =>
        {
            scene.CatalogOptions = new()
            {
                Uri = Address,
                Token = " s3cret\n",
                Handler = scene.Catalog,
            };
            scene.Catalog.Intercept = static (request, _, _) =>
                ScriptedCatalog.Answer(401, $"{{'error':{{'message':'bad {request.Headers.Authorization}'}}}}");
            await scene.CreateAsync(InCatalog);
            scene.StartWorker();
            TableProblem problem = await scene.UntilFailingAsync();
            Assert.Equal(TableFailure.Catalog, problem.Cause);
            Assert.Contains("bad Bearer [hidden]", problem.Message);
        });

    [Fact]
    public Task An_OAuth_client_logs_in_again_when_its_token_is_refused() =>
        Scene.RunAsync(async scene =>
        {
            scene.CatalogOptions = new()
            {
                Uri = Address,
                Credential = "id:a:b",
                Location = "s3://bucket/lake",
                Handler = scene.Catalog,
            };
            (int issued, int valid) = (0, 1);
            scene.Catalog.Intercept = (request, body, execute) =>
                request.RequestUri!.Host != Address.Host ? ScriptedCatalog.Answer(500)
                : body == "grant_type=client_credentials&client_secret=a%3Ab&scope=catalog&client_id=id"
                    ? ScriptedCatalog.Answer(200, $"{{'access_token':'t{++issued}'}}")
                : request.Headers.Authorization?.Parameter == $"t{valid}" ? execute()
                : ScriptedCatalog.Answer(401);
            await scene.CreateAsync(InCatalog);
            scene.StartWorker();
            await scene.ProduceAsync(0, 1);
            await scene.UntilRowsAsync(1);
            valid++;
            await scene.ProduceAsync(1, 1);
            Assert.Equal("s3://bucket/lake/a.b/t", (await scene.UntilRowsAsync(2)).Location);
            Assert.Equal(2, issued);
        });

    [Theory]
    [InlineData("s3://other/lake", "a.b")]
    [InlineData("s3://bucket/lake/..", "a.b")]
    [InlineData("s3://bucket/lake", "a")]
    public Task A_table_outside_of_the_allowed_places_or_namespaces_gets_no_file(string warehouse, string allowed) =>
        Scene.RunAsync(async scene =>
        {
            scene.Catalog.Warehouse = warehouse;
            scene.CatalogOptions = new()
            {
                Uri = Address,
                Namespaces = [allowed],
                Handler = scene.Catalog,
            };
            await scene.CreateAsync(InCatalog);
            await scene.ProduceAsync(0, 1);
            scene.StartWorker();
            Assert.Equal(TableFailure.NotAllowed, (await scene.UntilFailingAsync()).Cause);
            Assert.Empty(scene.Store.Memory.Keys);
        });

    [Fact]
    public Task A_refused_signature_is_reported_without_its_session_token() =>
        Scene.RunAsync(async scene =>
        {
            scene.CatalogOptions = new()
            {
                Uri = Address,
                SigningRegion = "eu-west-1",
                SigningName = "glue",
                Handler = scene.Catalog,
            };
            scene.Catalog.Intercept = static (request, _, _) =>
                ScriptedCatalog.Answer(403, $"{{'message':'token:{request.Headers.GetValues("X-Amz-Security-Token").Single()}!'}}");
            await scene.CreateAsync(InCatalog);
            scene.StartWorker();
            Assert.Contains("token:[hidden]!", (await scene.UntilFailingAsync()).Message);
        });

    [Theory]
    [InlineData("glue", false)]
    [InlineData("s3tables", false)]
    [InlineData("glue", true)]
    public Task Columns_in_a_catalog_of_AWS_have_no_capitals(string service, bool hasCapitals) =>
        Scene.RunAsync(async scene =>
        {
            scene.CatalogOptions = hasCapitals ? null : Aws(scene, service);
            await scene.CreateAsync(InCatalog);
            SimulatedService worker = scene.StartWorker();
            await scene.WriteAsync("{'customerId':1,'customerid':2,'shipTo':{'ZIP':3}}");
            worker.Kill();
            scene.CatalogOptions = Aws(scene, service);
            scene.StartWorker();
            await scene.WriteAsync("{'customerId':4,'customerid':5,'shipTo':{'ZIP':6}}");
            Assert.Equal(
                ["{'customerid':1,'customerid_2':2,'shipto':{'zip':3}}", "{'customerid':4,'customerid_2':5,'shipto':{'zip':6}}"],
                await scene.ValuesAsync()
            );
        });

    [Fact]
    public Task A_table_with_capitals_in_its_name_is_not_created_in_Glue() =>
        Scene.RunAsync(async scene =>
        {
            scene.CatalogOptions = Aws(scene, "glue");
            await scene.CreateAsync(InCatalog with { Destination = "catalog://c/a/Orders" });
            scene.StartWorker();
            Assert.Equal(TableFailure.Invalid, (await scene.UntilFailingAsync()).Cause);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Metadata_never_reaches_the_limit_of_Glue(bool mayExpire) =>
        Scene.RunAsync(async scene =>
        {
            const int Limit = 40_000;
            (scene.CatalogOptions, scene.Pacing) = (Aws(scene, "glue"), scene.Pacing with { AwsMetadataBytesMax = Limit });
            long largest = 0;
            scene.Catalog.Intercept = (_, _, execute) =>
            {
                HttpResponseMessage answer = execute();
                largest = Math.Max(largest, answer.Content.Headers.ContentLength!.Value);
                return answer;
            };
            await scene.CreateAsync(InCatalog);
            scene.StartWorker();
            await scene.WriteAsync("{'n':0}");
            scene.Catalog.SetProperty("t", "gc.enabled", $"{mayExpire}");
            for (int n = 1; n < 30; n++)
            {
                await scene.ProduceAsync(Scene.RecordOf("k", $"{{'n':{n},'field{n}':1}}"));
                await scene.PassAsync(2);
            }
            if (mayExpire)
                await scene.AssertNumbersAsync(Enumerable.Range(0, 30));
            else
                Assert.Contains("metadata", (await scene.UntilFailingAsync()).Message);
            Assert.InRange(largest, Limit / 2, Limit);
        });

    [Fact]
    public Task A_bucket_that_S3_Tables_chooses_is_written_and_never_listed_or_deleted_from() =>
        Scene.RunAsync(async scene =>
        {
            const string Bucket = "s3://63a8e430-6e0b--table-s3";
            scene.Catalog.ChosenLocation = Bucket;
            scene.Pacing = EagerUpkeep(scene);
            HashSet<StoreRequestKind> kinds = [];
            scene.Store.BeforeRequest = request => Task.FromResult(kinds.Add(request.Kind));
            await scene.CreateAsync(InCatalog with { Mode = TableMode.Latest });
            scene.StartWorker();
            await scene.WriteAsync("{'n':1}");
            scene.Catalog.SetProperty("t", "history.expire.max-snapshot-age-ms", "1");
            await scene.WriteAsync("{'n':2}");
            await scene.UntilAsync(async () => (await scene.OpenAsync()).Metadata.Snapshots.Count == 1);
            await scene.AssertNumbersAsync(2);
            Assert.All(await scene.FilesAsync(), static file => Assert.StartsWith(Bucket + "/data/", file.Path));
            Assert.DoesNotContain(kinds, static kind => kind is StoreRequestKind.List or StoreRequestKind.Delete);
        });

    [Theory]
    [InlineData("s3://other")]
    [InlineData("s3://a--table-s3/folder")]
    [InlineData("s3://a--table-s3.example")]
    public Task The_pattern_for_S3_Tables_allows_no_other_location(string location) =>
        Scene.RunAsync(async scene =>
        {
            scene.Catalog.ChosenLocation = location;
            await scene.CreateAsync(InCatalog);
            scene.StartWorker();
            Assert.Equal(TableFailure.NotAllowed, (await scene.UntilFailingAsync()).Cause);
        });

    [Fact]
    public Task A_catalog_that_shows_one_snapshot_gets_a_merge_that_overlaps_a_commit_and_loses_no_file() =>
        Scene.RunAsync(async scene =>
        {
            scene.Catalog.ShowsOneSnapshot = true;
            scene.Pacing = EagerUpkeep(scene) with { ColdAge = TimeSpan.Zero };
            var released = new TaskCompletionSource();
            int reads = 0;
            // Only a merge reads files of data in a table that appends.
            scene.Store.BeforeRequest = request =>
                request.Kind == StoreRequestKind.Read && request.Key.EndsWith(".parquet", StringComparison.Ordinal) && ++reads == 1
                    ? released.Task
                    : Task.CompletedTask;
            await scene.CreateAsync(InCatalog);
            scene.StartWorker();
            await scene.WriteAsync("{'n':1}");
            await scene.WriteAsync("{'n':2}");
            await scene.UntilAsync(() => Task.FromResult(reads == 1));
            await scene.WriteAsync("{'n':3}");
            string[] before = [.. scene.Store.Memory.Keys];
            released.SetResult();
            await scene.PassAsync(1);
            Assert.Equal([1, 2], (await scene.FilesAsync()).Select(static file => file.Rows).Order());
            await scene.PassAsync(20);
            await scene.AssertNumbersAsync(1, 2, 3);
            Assert.Empty(before.Except(scene.Store.Memory.Keys));
        });

    [Fact]
    public Task Options_that_contradict_each_other_are_refused() =>
        Scene.RunAsync(static scene =>
        {
            TableCatalogOptions[] wrong =
            [
                new()
                {
                    Uri = Address,
                    Token = "a",
                    Credential = "b",
                },
                new() { Uri = Address, Scope = "a" },
                new() { Uri = Address, SigningName = "glue" },
                new() { Uri = new Uri("http://user:password@catalog.test") },
            ];
            Assert.All(wrong, options =>
                Assert.Throws<TableException>(() => new RestClient("c", options, scene.Kafka.Client.Scheduler, []))
            );
            return Task.CompletedTask;
        });

    [Fact]
    public Task A_catalog_that_ignores_a_change_is_reported() =>
        Scene.RunAsync(async scene =>
        {
            string latest = "";
            scene.Catalog.Intercept = (_, body, execute) =>
            {
                if (body.Contains("add-spec", StringComparison.Ordinal))
                    return new HttpResponseMessage { Content = new StringContent(latest) };
                using HttpResponseMessage answer = execute();
                using var reader = new StreamReader(answer.Content.ReadAsStream());
                return new HttpResponseMessage(answer.StatusCode) { Content = new StringContent(latest = reader.ReadToEnd()) };
            };
            await scene.CreateAsync(Scene.Definition with { Destination = "catalog://c/db/t" });
            scene.StartWorker();
            Assert.Contains("does not keep", (await scene.UntilFailingAsync()).Message);
        });

    [Fact]
    public Task A_commit_keeps_the_retention_of_the_main_branch() =>
        Scene.RunAsync(async scene =>
        {
            const string Retention = "\"min-snapshots-to-keep\":7";
            bool isKept = false;
            scene.Catalog.Intercept = (_, body, execute) =>
            {
                isKept |= body.Contains(Retention, StringComparison.Ordinal);
                using HttpResponseMessage answer = execute();
                using var reader = new StreamReader(answer.Content.ReadAsStream());
                string json = reader.ReadToEnd().Replace(Retention + ",", "").Replace("\"main\":{", $"\"main\":{{{Retention},");
                return new HttpResponseMessage(answer.StatusCode) { Content = new StringContent(json) };
            };
            await scene.CreateAsync(Scene.Definition with { Destination = "catalog://c/db/t" });
            scene.StartWorker();
            await scene.UntilAsync(static status => status.LastCommit is not null);
            await scene.ProduceAsync(0, 1);
            await scene.UntilRowsAsync(1);
            Assert.True(isKept);
        });

    private static TableCatalogOptions Aws(Scene scene, string service) =>
        new()
        {
            Uri = Address,
            SigningRegion = "eu-west-1",
            SigningName = service,
            Handler = scene.Catalog,
        };

    private static Pacing EagerUpkeep(Scene scene) =>
        scene.Pacing with
        {
            Merge = TimeSpan.FromSeconds(3),
            Expiry = TimeSpan.FromSeconds(4),
            Orphans = TimeSpan.FromSeconds(4),
            OrphanAge = TimeSpan.FromSeconds(10),
        };
}
