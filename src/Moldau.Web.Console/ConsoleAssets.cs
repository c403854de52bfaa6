using Moldau.Http;

namespace Moldau.Web;

/// <summary>Sends the style and the script of the pages, which are embedded in the program.</summary>
internal static class ConsoleAssets
{
    /// <summary>Sends the file at a path. Returns false if there is none.</summary>
    public static async Task<bool> TrySendAsync(string path, HttpReply reply)
    {
        string? type = path switch
        {
            "/console.css" => "text/css; charset=utf-8",
            "/console.js" => "text/javascript; charset=utf-8",
            _ => null,
        };
        if (type is null)
            return false;
        await reply.SendAsync(200, type, Read(path[1..]), "X-Content-Type-Options: nosniff");
        return true;
    }

    private static byte[] Read(string name)
    {
        using Stream resource = typeof(ConsoleAssets).Assembly.GetManifestResourceStream(name)!;
        byte[] bytes = new byte[resource.Length];
        resource.ReadExactly(bytes);
        return bytes;
    }
}
