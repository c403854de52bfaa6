using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>Tests which listeners on 0.0.0.0 accept IPv6. The node runs in a network namespace that has only loopback.</summary>
public sealed class DualStackTests(MoldauCli cli)
{
    private const string Script = """
        ip link set lo up
        "$0" start --data "$1" --metrics 0.0.0.0:9404 --set listeners=SIX://0.0.0.0:9092,FOUR://0.0.0.0:9094,$2C://0.0.0.0:9093 \
          --set 'advertised.listeners=SIX://[::1]:9092,FOUR://127.0.0.1:9094' --set controller.listener.names=C \
          --set listener.security.protocol.map=SIX:PLAINTEXT,FOUR:PLAINTEXT,OWN:PLAINTEXT,C:PLAINTEXT \
          --set inter.broker.listener.name=FOUR >&2 &
        trap 'kill $!; wait' EXIT
        "$0" cluster wait --bootstrap 127.0.0.1:9094 >&2
        for port in 9092 9093 9094 9404; do
          for host in 127.0.0.1 ::1; do (: <> "/dev/tcp/$host/$port") 2> /dev/null && echo "$host $port"; done
        done
        [ -n "$2" ] || "$0" topic create orders --bootstrap '[::1]:9092' >&2
        """;

    [Theory]
    [Trait("category", "full")]
    [InlineData("", true)]
    [InlineData("OWN://[::1]:9092,", false)]
    public async Task Only_a_listener_that_advertises_an_IPv6_address_accepts_IPv6(string further, bool isLogged)
    {
        Assert.SkipUnless(await HasNamespacesAsync(), "not on this machine: network namespaces with IPv6");
        Finished run = await RunAsync(Script, MoldauCli.Executable, cli.PathOf(MoldauCli.NewName("ipv6")), further);
        Assert.Equal(["127.0.0.1 9092", "::1 9092", "127.0.0.1 9093", "127.0.0.1 9094", "127.0.0.1 9404"], run.Succeeded().Lines);
        Assert.Equal(isLogged, run.Errors.Contains("[10500]: Listener SIX", StringComparison.Ordinal));
    }

    private static async Task<bool> HasNamespacesAsync() =>
        File.Exists("/usr/bin/unshare") && (await RunAsync("ip link set lo up && ip address show lo | grep -q ::1")).ExitCode == 0;

    private static Task<Finished> RunAsync(params string[] script) =>
        ChildProcess.RunAsync("/usr/bin/unshare", ["--net", "bash", "-c", .. script], token: TestContext.Current.CancellationToken);
}
