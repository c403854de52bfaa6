using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

public sealed class QuotaTests(MoldauCli cli)
{
    [Fact]
    public async Task Quotas_are_set_listed_and_deleted()
    {
        string user = MoldauCli.NewName("user");
        Finished set = (
            await cli.RunAsync("quota", "set", "producer_byte_rate=10M", "request_percentage=12.5", "--user", user, "--default-client-id")
        ).Succeeded();
        Assert.Equal(
            [$"set producer_byte_rate of user {user}, client id <default>", $"set request_percentage of user {user}, client id <default>"],
            set.Lines
        );
        Assert.Equal(
            [("<default>", "producer_byte_rate", 10_485_760), ("<default>", "request_percentage", 12.5)],
            await QuotasOfAsync(user)
        );
        Assert.Equal(
            [$"would remove producer_byte_rate of user {user}, client id <default>"],
            (await cli.RunAsync("quota", "delete", "producer_byte_rate", "--user", user, "--default-client-id", "--dry-run"))
                .Succeeded()
                .Lines
        );
        (await cli.RunAsync("quota", "delete", "producer_byte_rate", "--user", user, "--default-client-id")).Succeeded();
        Assert.Equal([("<default>", "request_percentage", 12.5)], await QuotasOfAsync(user));
        (await cli.RunAsync("quota", "delete", "--user", user, "--default-client-id")).Succeeded();
        Assert.Empty(await QuotasOfAsync(user));
    }

    [Fact]
    public async Task An_invalid_quota_is_refused_with_the_reason()
    {
        Finished refused = await cli.RunAsync("quota", "set", "producer_byte_rate=1", "--ip", "10.0.0.1");
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("Invalid configuration key producer_byte_rate", refused.Errors, StringComparison.Ordinal);
        Assert.Equal(2, (await cli.RunAsync("quota", "set", "producer_byte_rate=1")).ExitCode);
        Assert.Equal(2, (await cli.RunAsync("quota", "set", "producer_byte_rate=fast", "--user", "a")).ExitCode);
    }

    private async Task<(string?, string?, double)[]> QuotasOfAsync(string user) =>
        [
            .. (await cli.JsonAsync("quota", "list"))
                .EnumerateArray()
                .Where(row => row.GetProperty("user").GetString() == user)
                .Select(static row =>
                    (row.GetProperty("clientId").GetString(), row.GetProperty("quota").GetString(), row.GetProperty("limit").GetDouble())
                ),
        ];
}
