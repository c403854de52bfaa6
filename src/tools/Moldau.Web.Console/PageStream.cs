using Moldau.Http;
using Moldau.Web.Markup;
using Moldau.Web.Pages;

namespace Moldau.Web;

/// <summary>Sends a page while it is written, so that the reader sees what a long search has found.</summary>
internal sealed class PageStream(HttpReply reply, Html html, SilenceNotice silence)
{
    private const string Type = "text/html; charset=utf-8";

    // Records are written by strangers. Should their text ever become markup, it could neither run a script nor ask another server.
    private static readonly string[] Headers =
    [
        "Content-Security-Policy: default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src 'self'; "
            + "form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
        "X-Content-Type-Options: nosniff",
        "Referrer-Policy: same-origin",
        "Cross-Origin-Resource-Policy: same-origin",
    ];

    /// <summary>Gets whether the top of the page has been sent.</summary>
    public bool HasBegun => reply.HasBegun;

    /// <summary>Sends a whole page.</summary>
    public static Task SendAsync(byte[] page, int status, HttpReply reply) => reply.SendAsync(status, Type, page, Headers);

    /// <summary>Sends what was written since the last call.</summary>
    public async Task FlushAsync()
    {
        if (!reply.HasBegun)
        {
            await silence.WriteAsync();
            await reply.BeginAsync(Type, Headers);
        }

        if (html.Length > 0)
            await reply.SendPartAsync(html.Take());
    }

    /// <summary>Sends the rest, and ends the page.</summary>
    public async Task EndAsync()
    {
        await silence.WriteAsync();
        await FlushAsync();
        await reply.EndAsync();
    }
}
