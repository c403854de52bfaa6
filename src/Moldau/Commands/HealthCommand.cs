using System.CommandLine;
using System.Globalization;
using System.Text;
using Moldau.Operations;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Commands;

/// <summary><c>moldau health</c>.</summary>
internal static class HealthCommand
{
    private const int AnswerBytes = 64 * 1024;

    private static readonly Option<string> Metrics = new("--metrics")
    {
        Description = "The port or HOST:PORT at which the node serves metrics and health (moldau.metrics.listener).",
        HelpName = "HOST:PORT",
        DefaultValueFactory = static _ => "9404",
    };

    private static readonly Option<bool> Live = new("--live")
    {
        Description = "Only check that the process answers, and not that it is ready for clients.",
    };

    private static readonly Option<double> Timeout = new("--timeout")
    {
        Description = "How long to wait for the answer, in seconds.",
        HelpName = "SECONDS",
        DefaultValueFactory = static _ => 5,
    };

    public static Command Create()
    {
        var command = new Command(
            "health",
            "Ask a node whether it is ready for clients. Exits with 0 if it is, with 1 if it is not, and with 4 if it does not answer."
        )
        {
            Metrics,
            Live,
            Timeout,
        };
        command.SetAction(
            static (parsed, cancellation) =>
                RunAsync(parsed.GetValue(Metrics)!, parsed.GetValue(Live) ? "live" : "ready", parsed.GetValue(Timeout), cancellation)
        );
        return command.WithExamples(
            "moldau health",
            "moldau health --metrics broker1.example:9404",
            "until moldau health; do sleep 1; done"
        );
    }

    private static async Task<int> RunAsync(string address, string what, double seconds, CancellationToken cancellation)
    {
        (string host, int port) = Parse(address);
        TimeSpan timeout = TimeArgument.Wait(Timeout.Name, seconds);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(timeout);
        string answer;
        try
        {
            answer = await AskAsync(host, port, $"/health/{what}", deadline.Token);
        }
        catch (Exception e) when (e is IOException || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            Terminal.Error(
                $"no answer from {host}:{port}{(e is IOException ? $": {e.Message}" : $" within {seconds} s")}. Is moldau.metrics.listener set there?"
            );
            return ExitCode.Unreachable;
        }

        int body = answer.IndexOf("\r\n\r\n", StringComparison.Ordinal);
        if (!answer.StartsWith("HTTP/1.1 ", StringComparison.Ordinal) || body < 0)
        {
            Terminal.Error($"{host}:{port} does not serve health; use the address of moldau.metrics.listener");
            return ExitCode.Unreachable;
        }

        Console.Out.Write(answer[(body + 4)..]);
        return answer.StartsWith("HTTP/1.1 200 ", StringComparison.Ordinal) ? ExitCode.Success : ExitCode.Failure;
    }

    private static (string Host, int Port) Parse(string address)
    {
        int colon = address.LastIndexOf(':');
        return
            int.TryParse(address.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int port)
            && port is > 0 and <= 65535
            && colon != 0
            ? (colon < 0 ? "127.0.0.1" : address[..colon].Trim('[', ']'), port)
            : throw new UsageException($"--metrics {address}: expected a port or HOST:PORT, for example 127.0.0.1:9404");
    }

    private static async Task<string> AskAsync(string host, int port, string path, CancellationToken cancellation)
    {
        await using IConnection connection = await new SocketTransport().ConnectAsync(host, port, cancellation);
        await connection.SendAsync(
            [new WireSegment(Encoding.ASCII.GetBytes($"GET {path} HTTP/1.0\r\nHost: {host}\r\n\r\n"))],
            cancellation
        );
        byte[] answer = new byte[AnswerBytes];
        int length = 0;
        while (length < answer.Length && await connection.ReceiveAsync(answer.AsMemory(length), cancellation) is > 0 and var count)
            length += count;
        return Encoding.UTF8.GetString(answer, 0, length);
    }
}
