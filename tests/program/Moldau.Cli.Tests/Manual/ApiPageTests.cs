using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Cli.Tests.Manual;

/// <summary>Checks the table of APIs against what a node advertises. With MOLDAU_WRITE_DOCS=1 the test updates the table.</summary>
public sealed class ApiPageTests(MoldauCli cli)
{
    private const string Page = "docs/reference/apis.md";

    /// <summary>The head of the table, with which the page ends. The text before it is not generated.</summary>
    private const string Head = "| key | API | broker | controller | purpose |\n|---:|---|---|---|---|\n";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_table_of_APIs_is_up_to_date()
    {
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("apis")), FreePorts.NextPair()) { ByPropertiesFile = true };
        await using NodeProcess node = await NodeProcess.StartedAsync(new MoldauProgram(MoldauCli.Executable), setup, Cancellation);
        string rows = RowsOf(await AskAsync(setup.Port), await AskAsync(setup.Port + 1));
        await GeneratedTable.CheckAsync(Page, Head, rows, typeof(ApiPageTests));
    }

    private static string RowsOf(ApiVersionsResponse broker, ApiVersionsResponse controller) =>
        string.Concat(
            from key in Enum.GetValues<ApiKey>()
            where !MessageCatalog.SchemaOfRequest(key)!.Versions.IsEmpty
            select $"| {(int)key} | {key} | {VersionsOf(key, broker)} | {VersionsOf(key, controller)} | {PurposeOf(key)} |\n"
        );

    // Produce is advertised from version 0, but served only in the versions of its schema.
    private static VersionRange? VersionsOf(ApiKey key, ApiVersionsResponse response) =>
        response.ApiKeys.FirstOrDefault(api => api.ApiKey == (short)key) is { } advertised
            ? new VersionRange(advertised.MinVersion, advertised.MaxVersion).Intersect(MessageCatalog.SchemaOfRequest(key)!.Versions)
            : null;

    // The first sentence of the schema file. The compiled schemas have no comments.
    private static string PurposeOf(ApiKey key)
    {
        string file = Path.Combine(RepositoryFolder.Root, "src", "core", "Moldau.Protocol", "schema", "rpc", $"{(int)key:00}-{key}.kmsg");
        IEnumerable<string> comment = File.ReadLines(file).TakeWhile(static line => line.StartsWith('#'));
        return string.Join(' ', comment.Select(static line => line[1..].Trim())).Split(". ")[0].TrimEnd('.');
    }

    // Without a client: that connects to brokers only.
    private static async Task<ApiVersionsResponse> AskAsync(int port)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port, Cancellation);
        NetworkStream stream = client.GetStream();
        using var writer = new WireWriter();
        MessageFrame.WriteRequest(writer, new ApiVersionsRequest(), version: 0, correlationId: 1, "manual");
        await stream.WriteAsync(writer.ToArray(), Cancellation);

        byte[] size = new byte[MessageFrame.SizeBytes];
        await stream.ReadExactlyAsync(size, Cancellation);
        byte[] frame = new byte[BinaryPrimitives.ReadInt32BigEndian(size)];
        await stream.ReadExactlyAsync(frame, Cancellation);

        var reader = new WireReader(frame);
        MessageFrame.ReadResponseHeader(ref reader, ApiKey.ApiVersions, 0);
        var response = new ApiVersionsResponse();
        response.Read(ref reader, 0);
        return response;
    }
}
