using System.Text;
using Moldau.Http;

namespace Moldau.Web;

/// <summary>
/// Sends the style, the script and the icon of the pages, which are embedded in the program, in the colour of the cluster.
/// </summary>
internal static class ConsoleAssets
{
    private static readonly OrderedDictionary<string, (string Back, string Text)> Palette = new(StringComparer.Ordinal)
    {
        ["gray"] = ("#48515b", "#fff"),
        ["red"] = ("#b3261e", "#fff"),
        ["orange"] = ("#f59331", "#000"),
        ["yellow"] = ("#f5d131", "#000"),
        ["green"] = ("#1a7f37", "#fff"),
        ["blue"] = ("#0b62a8", "#fff"),
        ["purple"] = ("#7a3fb8", "#fff"),
    };

    /// <summary>Gets the names of the colours.</summary>
    public static IReadOnlyList<string> Colors => Palette.Keys;

    /// <summary>Sends the file at a path. Returns false if there is none.</summary>
    public static async Task<bool> TrySendAsync(string path, string color, HttpReply reply)
    {
        string? type = path switch
        {
            "/console.css" => "text/css; charset=utf-8",
            "/console.js" => "text/javascript; charset=utf-8",
            "/icon.svg" => "image/svg+xml",
            _ => null,
        };
        if (type is null)
            return false;
        string text = Read(path[1..])
            .Replace("CLUSTER_BACK", Palette[color].Back, StringComparison.Ordinal)
            .Replace("CLUSTER_TEXT", Palette[color].Text, StringComparison.Ordinal);
        await reply.SendAsync(200, type, Encoding.UTF8.GetBytes(text), "X-Content-Type-Options: nosniff");
        return true;
    }

    private static string Read(string name)
    {
        using var reader = new StreamReader(typeof(ConsoleAssets).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }
}
