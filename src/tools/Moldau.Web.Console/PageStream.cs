using Moldau.Http;
using Moldau.Web.Markup;
using Moldau.Web.Pages;

namespace Moldau.Web;

/// <summary>Sends a page while it is written, so that the reader sees what a long search has found.</summary>
internal sealed class PageStream(HttpReply reply, Html html, SilenceNotice silence, string type, string[] headers)
{
    /// <summary>Sends what was written since the last call.</summary>
    public async Task FlushAsync()
    {
        silence.Write();
        if (!reply.HasBegun)
            await reply.BeginAsync(type, headers);
        if (html.Length > 0)
            await reply.SendPartAsync(html.Take());
    }

    /// <summary>Sends the rest, and ends the page.</summary>
    public async Task EndAsync()
    {
        await FlushAsync();
        await reply.EndAsync();
    }
}
