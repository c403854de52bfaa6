using Moldau.Tables.Catalogs;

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

    // The signature is that of botocore's SigV4Auth.
    [Fact]
    public void A_signature_is_that_of_the_SDK()
    {
        using var request = new HttpRequestMessage(
            HttpMethod.Post,
            "http://catalog.test:8181/v1/namespaces/a%1Fb/tables?warehouse=s3%3A%2F%2Flake"
        );
        new SigV4("eu-west-1", "glue", "id", "secret", "session").Sign(request, "{}"u8.ToArray(), DateTimeOffset.UnixEpoch);
        Assert.EndsWith(
            "Signature=598980cd917539aa45f6e26d35ae412fd3e5d18dae297fbbda1f3c3d8463799f",
            request.Headers.NonValidated["Authorization"].ToString()
        );
    }

    [Fact]
    public void Options_that_contradict_each_other_are_refused()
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
        Assert.All(wrong, static options => Assert.Throws<TableException>(() => new RestClient("c", options, TimeProvider.System)));
    }
}
