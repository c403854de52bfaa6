using System.Net;
using Moldau.Processes;

namespace Moldau.ObjectStores.Tests;

/// <summary>Checks uploads to HDFS without Hadoop, which only the long tests start.</summary>
public sealed class HdfsAnswerTests : IDisposable
{
    private readonly HttpListener listener = new();
    private readonly string address = $"127.0.0.1:{FreePorts.NextRange(1)}";
    private readonly List<string> operations = [];
    private readonly MemoryStream file = new();
    private bool dropsData;
    private string created = "";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_upload_is_one_CREATE_without_APPEND_and_is_renamed_only_if_all_parts_have_arrived(bool isCut)
    {
        dropsData = isCut;
        listener.Prefixes.Add($"http://{address}/");
        listener.Start();
        _ = ServeAsync();
        byte[] content = Bytes((16 << 20) + 5);
        using IObjectStore store = OpenUrl($"webhdfs://{address}/tmp", []);

        Exception? failure = await Record.ExceptionAsync(async () =>
        {
            await using IObjectUpload upload = store.BeginUpload("a");
            await upload.WriteAsync(content, Token);
            await upload.CompleteAsync(Token);
        });

        Assert.Equal(isCut ? ObjectStoreFailure.Unavailable : null, ((ObjectStoreException?)failure)?.Failure);
        Assert.Equal(["GETFILESTATUS", "CREATE", "data", isCut ? "DELETE" : "RENAME"], operations);
        // Spark would read half a file under any other name.
        Assert.StartsWith("/webhdfs/v1/tmp/.a.", created, StringComparison.Ordinal);
        Assert.Equal(!isCut, content.AsSpan().SequenceEqual(file.ToArray()));
    }

    public void Dispose()
    {
        listener.Close();
        file.Dispose();
    }

    private async Task ServeAsync()
    {
        while (true)
        {
            HttpListenerContext call = await listener.GetContextAsync();
            operations.Add(call.Request.QueryString["op"]!);
            if (operations[^1] == "data" && dropsData)
            {
                call.Response.StatusCode = 500;
                call.Response.Abort();
                continue;
            }

            await call.Request.InputStream.CopyToAsync(file, Token);
            if (operations[^1] == "CREATE")
            {
                created = call.Request.Url!.AbsolutePath;
                (call.Response.StatusCode, call.Response.RedirectLocation) = (307, $"http://{address}/?op=data");
            }

            call.Response.Close(
                """{"boolean":true,"FileStatus":{"pathSuffix":"","type":"DIRECTORY","length":0,"modificationTime":0}}"""u8.ToArray(),
                willBlock: true
            );
        }
    }
}
