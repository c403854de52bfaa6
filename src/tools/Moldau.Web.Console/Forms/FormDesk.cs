using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Http;
using Moldau.Operations.Connectors;
using Moldau.Web.Markup;
using Moldau.Web.Serving;
using Moldau.Web.Visitors;

namespace Moldau.Web.Forms;

/// <summary>Answers forms: with the page of their outcome, or with the form as it was sent and the reason why nothing was changed.</summary>
/// <param name="logins">Checks logins; null where there are none.</param>
/// <param name="connect">The Connect cluster; null for none.</param>
/// <param name="failures">Explains failures.</param>
/// <param name="logger">The log.</param>
internal sealed class FormDesk(LoginDesk? logins, ConnectApi? connect, FailureDesk failures, ILogger logger)
{
    private const int FormBytes = 4 * 1024 * 1024;

    /// <summary>Answers a POST.</summary>
    /// <exception cref="PageException">There is no such form, or its body cannot be read.</exception>
    public async Task AnswerAsync(HttpRequest request, RequestBody body, HttpReply reply, Html html, Visitor visitor)
    {
        Form form = ConsolePages.Actions.GetValueOrDefault(request.Path)
            ?? ConsolePages.Actions.Values.FirstOrDefault(each => each.Preview is { } preview && $"/{preview.Path}" == request.Path)
            ?? throw new PageException(404, $"Nothing is done at '{request.Path}'.");
        if (ForeignRequests.IsFromOtherPage(request))
            throw Foreign();
        long further = form.FurtherBytesAsync is { } find ? await find(new PageRequest(request, visitor)) : 0;
        ReadOnlyMemory<byte> content = await body.ReadAsync((int)Math.Min(FormBytes + further, Array.MaxLength - 1));
        var sent = new FormRequest(form, request with { Body = content }, visitor) { Connect = connect, Logger = logger };
        if (!visitor.HasSent(sent["token"]))
            throw Foreign();
        // A body can take minutes.
        if (logins is not null)
            await logins.ConfirmFormAsync(request);
        try
        {
            await RunAsync(request.Path, sent, reply, html, visitor);
        }
        catch (UnacceptedException open)
        {
            await SendAgainAsync(reply, html, sent, 409, "Nothing was changed yet", open);
        }
        catch (Exception e) when (!reply.HasBegun && failures.Explain(e) is { } failure)
        {
            string? field = failure.Field ?? (e is KafkaException refusal ? form.CauseOf(refusal) : null);
            // The cluster may have made a change whose answer has not arrived.
            bool isUncertain = failure.Status >= 500;
            html.Mistake = new Mistake(
                field,
                isUncertain ? $"{failure.Message.TrimEnd('.')}. Check the result before you repeat this." : failure.Message
            );
            await SendAgainAsync(
                reply,
                html,
                sent,
                failure.Status,
                isUncertain ? "This may not have been done" : "This was not done",
                null
            );
        }
    }

    private static PageException Foreign() =>
        new(403, "This form is too old, or not from this console. Open the page again, and repeat it.");

    private static async Task RunAsync(string path, FormRequest sent, HttpReply reply, Html html, Visitor visitor)
    {
        if (path == $"/{sent.Form.Path}")
        {
            await reply.RedirectAsync(await visitor.Submissions.RunOnceAsync(sent));
            return;
        }

        await sent.Form.Preview!.WriteAsync(sent, html);
        await PageStream.SendAsync(html.Take(), 200, reply);
    }

    private static Task SendAgainAsync(HttpReply reply, Html html, FormRequest sent, int status, string title, UnacceptedException? open)
    {
        html.Take();
        PageFrame.Begin(html, title, sent.Form.Section);
        html.Write($"<section class=\"sent\"><h2>{sent.Form.Title}</h2>");
        FormMarkup.Write(html, sent.Form, new FormValues(sent) { Unaccepted = open }, sent.Back ?? sent.Form.Section);
        html.Write($"</section>");
        PageFrame.End(html);
        return PageStream.SendAsync(html.Take(), status, reply);
    }
}
