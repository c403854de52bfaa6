using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Moldau.Compat.ExactlyOnce;
using Moldau.Processes;

namespace Moldau.Compat.Tables;

/// <summary>Represents a process of Spark or pyiceberg that answers one request after the other. Not thread-safe.</summary>
internal sealed class LakeReader : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly RunningProgram _program;
    private NetworkStream? _connection;
    private StreamReader? _answers;

    private LakeReader(string kind, ProcessStartInfo start)
    {
        _listener.Start();
        foreach (string argument in (string[])[Script("reader.py"), kind, $"{((IPEndPoint)_listener.LocalEndpoint).Port}"])
            start.ArgumentList.Add(argument);
        start.Environment["PYTHONDONTWRITEBYTECODE"] = "1";
        _program = new RunningProgram(start);
        _program.Start();
    }

    public static string Script(string name) => ForeignProgramFinder.Script(Path.Combine("tables", name));

    /// <summary>Starts Spark, whose requests are statements of SQL. It does not wait.</summary>
    public static LakeReader StartSpark(string folder) =>
        new(
            "spark",
            LakePeer.DescribeSpark(
                "spark-submit",
                "--driver-java-options",
                $"-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:ReservedCodeCacheSize=256m -Djava.io.tmpdir={folder}",
                "--conf",
                $"spark.sql.warehouse.dir={Path.Combine(folder, "warehouse")}"
            )
        );

    /// <summary>Starts pyiceberg, whose requests name a table. It does not wait.</summary>
    public static LakeReader StartPyiceberg() => new("pyiceberg", ChildProcess.Describe(LakePeer.Python, [], StoreServer.Variables));

    /// <summary>Returns the rows for a request, in the form of <c>plain.py</c>.</summary>
    public async Task<JsonElement[]> AskAsync(object request)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(Patience);
        await Client.EventuallyAsync(
            () => Task.FromResult(_connection != null || _listener.Pending() || _program.HasFailed),
            static isDecided => isDecided,
            deadline.Token,
            Patience
        );
        Assert.False(_program.HasFailed, _program.Log);
        _connection ??= new NetworkStream(await _listener.AcceptSocketAsync(deadline.Token), ownsSocket: true);
        _answers ??= new StreamReader(_connection);
        await _connection.WriteAsync((byte[])[.. JsonSerializer.SerializeToUtf8Bytes(request), (byte)'\n'], deadline.Token);
        var answer = JsonElement.Parse(await _answers.ReadLineAsync(deadline.Token) ?? throw new ProgramFailedException(_program.Log));
        return answer.TryGetProperty("rows", out JsonElement rows)
            ? [.. rows.EnumerateArray()]
            : throw new ProgramFailedException($"{request}\n{answer.GetProperty("error")}");
    }

    public async ValueTask DisposeAsync()
    {
        await _program.DisposeAsync();
        _answers?.Dispose();
        _listener.Dispose();
    }
}
