using Moldau.Client;
using Moldau.Http;
using Moldau.Operations;
using Moldau.Runtime;
using Moldau.Security.Sasl;
using Moldau.Security.Sasl.OAuth;
using Moldau.Web.Markup;
using Moldau.Web.Pages;
using Moldau.Web.Serving;
using Moldau.Web.Visitors;

namespace Moldau.Web;

/// <summary>Lets visitors of the web console log in and out: with a password, or at an identity provider.</summary>
internal sealed class LoginDesk : IAsyncDisposable
{
    private const string OpenIdPath = "/open-id",
        Attributes = "; HttpOnly; SameSite=Lax",
        NotLoggedIn = "You are not logged in any more. Log in, and repeat it.";

    // The address that follows a login has to fit into the form, with each of its letters escaped, or into a cookie.
    private const int NextInFormMax = WebLimits.SmallBodyBytes / 4,
        NextInCookieMax = 2000;

    private readonly WebLogins ways;
    private readonly Logins<Visitor> logins;
    private readonly OpenIdLogin? openId;
    private readonly string cookie,
        attemptCookie;
    private readonly bool isEncrypted;
    private readonly Func<byte[], int, HttpReply, Task> send;
    private readonly CancellationToken stopping;

    /// <summary>Initializes the desk.</summary>
    /// <param name="address">The address of the console.</param>
    /// <param name="options">How to connect to the cluster, without a user.</param>
    /// <param name="console">The options of the console.</param>
    /// <param name="scheduler">Runs what is measured for users.</param>
    /// <param name="send">Sends a page with a status.</param>
    /// <param name="stopping">Cancelled when the console stops.</param>
    public LoginDesk(
        WebAddress address,
        ClientOptions options,
        ConsoleOptions console,
        IScheduler scheduler,
        Func<byte[], int, HttpReply, Task> send,
        CancellationToken stopping
    )
    {
        (this.send, this.stopping) = (send, stopping);
        ways = address.Logins!;
        isEncrypted = address.Tls is not null;
        // Browsers send the cookies of a host to all of its ports.
        cookie = $"moldau-{address.Listener.Local.Port}";
        attemptCookie = $"{cookie}-state";
        logins = new Logins<Visitor>(
            options,
            (name, own, ending) => new Visitor(name, own, console, scheduler, ending),
            scheduler,
            stopping
        );
        openId = ways is OpenIdLogins { OpenId: var provider } ? new OpenIdLogin(provider, scheduler) : null;
    }

    /// <summary>Returns who has sent a request; null if he has not logged in. <see cref="TryAnswerAsync"/> checks the login.</summary>
    public Visitor? Find(HttpRequest request) => logins.Find(request.Cookie(cookie) ?? "");

    /// <inheritdoc cref="Logins{TUser}.FindByHeaderAsync"/>
    public Task<Visitor?> FindByHeaderAsync(HttpRequest request) => logins.FindByHeaderAsync(request);

    /// <summary>Throws unless the login of a form still counts.</summary>
    /// <exception cref="PageException">The login has ended.</exception>
    /// <exception cref="KafkaException">The login cannot be checked.</exception>
    public async Task ConfirmFormAsync(HttpRequest request)
    {
        if (!await ConfirmAsync(request))
            throw new PageException(403, NotLoggedIn);
    }

    /// <summary>
    /// Answers a request for a login, or of somebody whose login does not count. Returns false if it is another one: its response then
    /// ends with the login.
    /// </summary>
    /// <exception cref="PageException">The request is not served.</exception>
    /// <exception cref="KafkaException">The login cannot be checked.</exception>
    public async Task<bool> TryAnswerAsync(HttpRequest request, RequestBody body, HttpReply reply, Html html, Visitor? visitor)
    {
        switch (request.Path)
        {
            case "/login" when request.Method == "POST":
                await TryLogInAsync(request with { Body = await body.ReadAsync(WebLimits.SmallBodyBytes) }, reply, html, LogInAsync);
                return true;
            case "/login":
                await ShowAsync(reply, html, new FormFields(request));
                return true;
            case "/logout" when request.Method == "POST":
                ThrowIfForeign(request);
                logins.End(request.Cookie(cookie) ?? "");
                await reply.RedirectAsync("login");
                return true;
            case OpenIdPath when openId is not null:
                (string url, string attempt) = await openId.BeginAsync(
                    PathWithin(new FormFields(request)["next"], NextInCookieMax),
                    stopping
                );
                await reply.RedirectAsync(url, $"Set-Cookie: {attemptCookie}={attempt}{Attributes}{SecureFor(request)}");
                return true;
            case OpenIdLogin.ReturnPath when openId is not null:
                await TryLogInAsync(request, reply, html, ReturnAsync);
                return true;
        }

        if (visitor is not null && await ConfirmAsync(request))
        {
            reply.AccessCheck = () => ConfirmPartAsync(request);
            return false;
        }

        if (request.Method == "POST")
            throw new PageException(403, NotLoggedIn);
        string wanted = request.Query.Length > 0 ? $"{request.Path[1..]}?{request.Query}" : request.Path[1..];
        await reply.RedirectAsync($"login?next={Uri.EscapeDataString(Shorten(wanted, NextInFormMax))}");
        return true;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        openId?.Dispose();
        return logins.DisposeAsync();
    }

    private Task<bool> ConfirmAsync(HttpRequest request) => logins.ConfirmAsync(request.Cookie(cookie) ?? "");

    private async Task ConfirmPartAsync(HttpRequest request)
    {
        try
        {
            if (!await ConfirmAsync(request))
                throw new LoginEndedException(NotLoggedIn);
        }
        catch (KafkaException e)
        {
            throw new LoginEndedException($"Your login cannot be checked: {e.Message}");
        }
    }

    private async Task TryLogInAsync(
        HttpRequest request,
        HttpReply reply,
        Html html,
        Func<HttpRequest, FormFields, Task<(string, string)>> logIn
    )
    {
        var fields = new FormFields(request);
        string problem;
        int status;
        try
        {
            (string secret, string next) = await logIn(request, fields);
            await reply.RedirectAsync(PathWithin(next, NextInFormMax), $"Set-Cookie: {cookie}={secret}{Attributes}{SecureFor(request)}");
            return;
        }
        catch (PageException e)
        {
            (status, problem) = (e.Status, e.Message);
        }
        catch (KafkaException e)
        {
            (status, problem) = (503, FailureText.Of(e));
        }

        await ShowAsync(reply, html, fields, problem, status);
    }

    private async Task<(string Secret, string Next)> LogInAsync(HttpRequest request, FormFields form)
    {
        ThrowIfForeign(request);
        (string user, string password) = (form["user"], form.Exact("password"));
        if (user.Length == 0 || password.Length == 0)
            throw new PageException(400, "A login needs a user and a password.");
        return (await logins.BeginAsync(user, SentLogin.WithPassword(user, password)), form["next"]);
    }

    // The address comes from the identity provider. Its state shows that the same browser has begun the login.
    private async Task<(string Secret, string Next)> ReturnAsync(HttpRequest request, FormFields fields)
    {
        if (fields["error"] is { Length: > 0 } error)
            throw new PageException(
                403,
                $"{openId!.Provider} refuses the login: {(fields["error_description"] is { Length: > 0 } why ? why : error)}"
            );
        (TokenSource tokens, string next) = await openId!.CompleteAsync(
            request.Cookie(attemptCookie) ?? "",
            fields["state"],
            fields["code"],
            stopping
        );
        string token = tokens.First.Value,
            user = TokenClaims.TextOf(token, "preferred_username") ?? TokenClaims.TextOf(token, "sub") ?? openId.Provider;
        string secret = await logins.BeginAsync(user, sasl =>
            sasl with
            {
                Mechanism = SaslMechanisms.OAuthBearer,
                JaasConfig = null,
                TokenProvider = tokens.NextAsync,
            }
        );
        return (secret, next);
    }

    private Task ShowAsync(HttpReply reply, Html html, FormFields fields, string? problem = null, int status = 200)
    {
        LoginPage.Write(html, Shorten(fields["next"], NextInFormMax), fields["user"], ways.TakesPasswords, openId?.Provider, problem);
        return send(html.Take(), status, reply);
    }

    private string SecureFor(HttpRequest request) => isEncrypted || request.Header("x-forwarded-proto") == "https" ? "; Secure" : "";

    private static void ThrowIfForeign(HttpRequest request)
    {
        if (ForeignRequests.IsFromOtherPage(request))
            throw new PageException(403, "This form is not from this console.");
    }

    // An address of another server must not follow a login.
    private static string PathWithin(string next, int length) =>
        next.Split('?')[0] is { Length: > 0 } path
        && path.All(static letter => char.IsAsciiLetterLower(letter) || letter == '-')
        && next.All(static letter => letter is > ' ' and <= '~')
            ? Shorten(next, length)
            : "./";

    private static string Shorten(string next, int length) =>
        next.Length <= length ? next
        : next.Split('?')[0] is var path && path.Length <= length ? path
        : "./";
}
