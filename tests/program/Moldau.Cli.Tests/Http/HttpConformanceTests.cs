using Moldau.Cli.Fixtures.Http;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Http;

/// <summary>Sends the same bytes to the three HTTP servers of a node, and expects what RFC 9110 and 9112 say.</summary>
public sealed class HttpConformanceTests(HttpConformanceTests.ServingNode node) : IClassFixture<HttpConformanceTests.ServingNode>
{
    private const string Get = "GET PATH HTTP/1.1\r\nHost: localhost\r\n";

    public static TheoryData<string> Servers => ["metrics", "console", "registry"];

    public static MatrixTheoryData<string, string> Damaged =>
        new(
            ["metrics", "console", "registry"],
            [
                $"{Get}Content-Length: 1\r\nContent-Length: 2\r\n\r\n",
                $"{Get}Content-Length: 0\r\nContent-Length: 2\r\n\r\n",
                $"{Get}Content-Length: 1, 2\r\n\r\n",
                $"{Get}Content-Length: -1\r\n\r\n",
                $"{Get}Content-Length: 0x1\r\n\r\n",
                $"{Get}Content-Length: 99999999999999999999\r\n\r\n",
                $"{Get}Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
                $"{Get}Transfer-Encoding: chunked\r\ncontent-length: 0\r\n\r\n0\r\n\r\n",
                $"{Get}Transfer-Encoding: gzip\r\n\r\n",
                $"{Get}Transfer-Encoding: chunked, gzip\r\n\r\n",
                "GET PATH HTTP/1.0\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
                $"{Get}Content-Length : 0\r\n\r\n",
                $"{Get}Accept\t: */*\r\n\r\n",
                $"{Get}Accept: a,\r\n b\r\n\r\n",
                $"{Get}No colon\r\n\r\n",
                $"{Get}: no name\r\n\r\n",
                $"{Get}Accept: a\rb\r\n\r\n",
                $"{Get}Host: localhost\r\n\r\n",
                "GET PATH HTTP/1.1\r\n\r\n",
                "GET  PATH HTTP/1.1\r\nHost: localhost\r\n\r\n",
            ]
        );

    public static MatrixTheoryData<string, string> Unusual =>
        new(
            ["metrics", "console", "registry"],
            [
                $"\r\n{Get}\r\n",
                $"\r\n\r\n{Get}\r\n",
                "GET http://localhost:1PATH?a=b HTTP/1.1\r\nHost: localhost:1\r\n\r\n",
                "GET http://localhostPATH HTTP/1.1\r\nHost: proxy.example\r\n\r\n",
                "GET PATH HTTP/1.1\nHost: localhost\n\n",
                $"{Get}Content-Length: 0\r\nContent-Encoding: identity\r\n\r\n",
                $"{Get}Cookie: other=\u00e9\r\nEmpty:\r\n\r\n",
            ]
        );

    public static MatrixTheoryData<string, string> Closing =>
        new(
            ["metrics", "console", "registry"],
            ["Connection: TE, close\r\nTE: trailers", "Connection: CLOSE,TE", "Connection: TE\r\nConnection: close"]
        );

    [Theory]
    [MemberData(nameof(Damaged))]
    public async Task A_damaged_or_ambiguous_request_is_refused_and_ends_the_connection(string server, string request)
    {
        using RawHttp connection = await node.SendAsync(server, $"{request}{Get}\r\n");
        Assert.Equal(400, (await connection.ReadAsync()).Status);
        Assert.Equal(0, (await connection.ReadAsync()).Status);
    }

    [Theory]
    [MemberData(nameof(Unusual))]
    public async Task An_unusual_request_is_served_and_so_is_the_next(string server, string request)
    {
        using RawHttp connection = await node.SendAsync(server, request + request);
        Assert.Equal(200, (await connection.ReadAsync()).Status);
        Assert.Equal(200, (await connection.ReadAsync()).Status);
    }

    [Theory]
    [MemberData(nameof(Closing))]
    public async Task Close_is_found_among_the_options_of_a_connection(string server, string headers)
    {
        using RawHttp connection = await node.SendAsync(server, $"{Get}{headers}\r\n\r\n{Get}\r\n");
        Assert.Equal(200, (await connection.ReadAsync()).Status);
        Assert.Equal(0, (await connection.ReadAsync()).Status);
    }

    [Theory]
    [MemberData(nameof(Servers))]
    public async Task What_is_not_supported_has_its_status(string server)
    {
        foreach (
            (string request, int status, string header) in new[]
            {
                ($"{Get}Content-Encoding: gzip\r\nContent-Length: 2\r\n\r\n{{}}", 415, "Accept-Encoding: identity"),
                ($"{Get}Content-Encoding: identity, BR\r\nContent-Length: 2\r\n\r\n{{}}", 415, "Accept-Encoding: identity"),
                ($"{Get}Transfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n", 501, "Connection: close"),
                ($"{Get}Expect: wonders\r\n\r\n", 417, "Connection: close"),
                ("TRACE PATH HTTP/1.1\r\nHost: localhost\r\n\r\n", 405, "Allow: GET, HEAD"),
                ("GET PATH HTTP/3.0\r\nHost: localhost\r\n\r\n", 505, "Connection: close"),
            }
        )
        {
            using RawHttp connection = await node.SendAsync(server, request);
            (int answered, string head, _) = await connection.ReadAsync();
            Assert.Equal(status, answered);
            Assert.Contains(header, head, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("console", "/topics/expected", """{"records":[{"value":1}]}""")]
    [InlineData("registry", "/subjects/expected/versions", """{"schema":"\"string\""}""")]
    public async Task A_client_that_expects_100_Continue_gets_it_before_it_sends_the_body(string server, string path, string body)
    {
        using RawHttp connection = await node.SendAsync(
            server,
            $"POST {path} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nExpect: 100-Continue\r\nContent-Length: {body.Length}\r\n\r\n"
        );
        Assert.Equal(100, (await connection.ReadAsync()).Status);
        await connection.SendAsync(body);
        Assert.Equal(200, (await connection.ReadAsync()).Status);
    }

    [Theory]
    [InlineData("metrics", 405)]
    [InlineData("console", 413)]
    [InlineData("registry", 413)]
    public async Task A_client_that_expects_100_Continue_is_refused_without_its_body(string server, int expected)
    {
        using RawHttp connection = await node.SendAsync(
            server,
            "POST /create-topic HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: 9000000\r\n\r\n"
        );
        (int status, string head, _) = await connection.ReadAsync();
        Assert.Equal(expected, status);
        Assert.Contains("Connection: close", head, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("console")]
    [InlineData("registry")]
    public async Task The_host_of_an_absolute_target_is_the_one_that_is_checked(string server)
    {
        using RawHttp connection = await node.SendAsync(server, "GET http://page.examplePATH HTTP/1.1\r\nHost: localhost\r\n\r\n");
        Assert.Equal(403, (await connection.ReadAsync()).Status);
    }

    [Theory]
    [InlineData("a%2Fb", "a/b")]
    [InlineData("%2E%2E", "..")]
    [InlineData("a%252Fb", "a%2Fb")]
    public async Task A_path_reaches_the_registry_as_it_was_sent(string sent, string subject)
    {
        using RawHttp connection = await node.SendAsync("registry", $"GET /subjects/{sent}/versions HTTP/1.1\r\nHost: localhost\r\n\r\n");
        Assert.Contains($"'{subject}'", (await connection.ReadAsync()).Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\u00ef\u00bb\u00bf", "", 200)]
    [InlineData("", "\u00e9", 400)]
    public async Task The_registry_skips_a_byte_order_mark_and_refuses_other_encodings(string mark, string letter, int expected)
    {
        string body = $$"""{{mark}}{"schema":"{\"type\":\"int\",\"doc\":\"{{letter}}\"}"}""";
        using RawHttp connection = await node.SendAsync(
            "registry",
            $"POST /subjects/encoded/versions HTTP/1.1\r\nHost: localhost\r\nContent-Length: {body.Length}\r\n\r\n{body}"
        );
        Assert.Equal(expected, (await connection.ReadAsync()).Status);
    }

    [Fact]
    public async Task A_node_without_console_and_registry_does_not_load_Kestrel()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "reads /proc");
        int port = FreePorts.NextPair();
        await using var plain = new TemporaryNode();
        await plain.LaunchAsync(new Dictionary<string, string> { ["moldau.metrics.listener"] = $"{port}" });
        using RawHttp health = await RawHttp.SendAsync(port, "GET /health/live HTTP/1.0\r\n\r\n"),
            console = await node.SendAsync("console", $"{Get}\r\n");
        Assert.Equal((200, 200), ((await health.ReadAsync()).Status, (await console.ReadAsync()).Status));
        Assert.DoesNotContain("Microsoft.AspNetCore.Server", FilesOf(plain.Node), StringComparison.Ordinal);
        Assert.Contains("Microsoft.AspNetCore.Server", FilesOf(node.Node), StringComparison.Ordinal);

        static string FilesOf(NodeProcess process) => string.Join(' ', LoadedAssemblies.Of(process.ProcessId));
    }

    /// <summary>Runs a node with all three servers.</summary>
    public sealed class ServingNode : TemporaryNode, IAsyncLifetime
    {
        private readonly Dictionary<string, (int Port, string Path)> servers = new()
        {
            ["metrics"] = (FreePorts.NextPair(), "/health/live"),
            ["console"] = (FreePorts.NextPair(), "/console.js"),
            ["registry"] = (FreePorts.NextPair(), "/schemas/types"),
        };

        public async ValueTask InitializeAsync() =>
            await LaunchAsync(servers.ToDictionary(static each => $"moldau.{each.Key}.listener", static each => $"{each.Value.Port}"));

        /// <summary>Sends a request, in which PATH stands for one that the server has.</summary>
        internal Task<RawHttp> SendAsync(string server, string request) =>
            RawHttp.SendAsync(servers[server].Port, request.Replace("PATH", servers[server].Path, StringComparison.Ordinal));
    }
}
