using Azure.Identity;
using Microsoft.Extensions.Time.Testing;
using Moldau.ObjectStores.Azure;
using Moldau.ObjectStores.Hdfs;
using Moldau.Processes;
using Moldau.Runtime;
using MsalServiceException = Microsoft.Identity.Client.MsalServiceException;

namespace Moldau.ObjectStores.Tests;

/// <summary>Tests outages of the services that a store depends on.</summary>
public sealed class OutageTests
{
    /// <summary>A broker starts with a store that is unavailable (exit code 4 here), and not with one that denies access.</summary>
    [Theory]
    [Trait("category", "full")]
    [InlineData("503 Service Unavailable", "ServiceUnavailable", 4)]
    [InlineData("403 Forbidden", "AccessDenied", 1)]
    public async Task A_failure_of_STS_is_no_wrong_key(string status, string code, int exitCode)
    {
        using var folder = new Scratch();
        await File.WriteAllTextAsync(folder.PathOf("token"), "token", Token);
        await using var sts = new FakeService(
            FakeService.Answer(status, $"<ErrorResponse><Error><Code>{code}</Code><Message>no</Message></Error></ErrorResponse>")
        );
        Finished run = await ChildProcess.RunAsync(
            MoldauProgram.BuiltExecutable(),
            ["store", "check", $"s3://bucket?region=us-east-1&endpoint={sts.Endpoint}"],
            environment: new Dictionary<string, string>(StoreServer.Variables)
            {
                ["AWS_ACCESS_KEY_ID"] = "",
                ["AWS_SECRET_ACCESS_KEY"] = "",
                ["AWS_REGION"] = "us-east-1",
                ["AWS_ROLE_ARN"] = "arn:aws:iam::000000000000:role/moldau",
                ["AWS_WEB_IDENTITY_TOKEN_FILE"] = folder.PathOf("token"),
                ["AWS_ENDPOINT_URL"] = sts.Endpoint,
                ["AWS_MAX_ATTEMPTS"] = "1",
                // No request leaves the machine, whichever endpoint the SDK chooses.
                ["https_proxy"] = sts.Endpoint,
            },
            token: Token
        );
        Assert.StartsWith("POST / ", sts.Requests.First(), StringComparison.Ordinal);
        Assert.Equal((exitCode, exitCode == 4), (run.ExitCode, run.Errors.Contains("STS, is unavailable", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(503, true)]
    [InlineData(401, false)]
    public void A_failure_of_Entra_ID_is_no_wrong_key(int status, bool isOutage) =>
        Assert.Equal(
            isOutage,
            AzureObjectStore.IsOutage(new AuthenticationFailedException("failed", new MsalServiceException("code", "message", status)))
        );

    [Fact]
    public async Task The_next_NameNode_is_asked_when_one_hangs()
    {
        const string Folder = """{"FileStatus":{"pathSuffix":"","type":"DIRECTORY","length":0,"modificationTime":0}}""";
        await using FakeService hanging = new(null),
            active = new(FakeService.Answer("200 OK", Folder, "application/json"));
        var time = new FakeTimeProvider();
        using IObjectStore store = StoreSettings
            .Parse($"hdfs://cluster/kafka?endpoint={hanging.Endpoint},{active.Endpoint}")
            .Open(new ThreadPoolScheduler(time, static (_, _) => { }), []);
        Task<byte[]?> read = store.GetAsync("a", 1000, Token);
        time.Advance(WebHdfsClient.AnswerTime);
        Assert.Equal(Folder.Length, (await read.WaitAsync(TimeSpan.FromMinutes(1), Token))!.Length);
    }
}
