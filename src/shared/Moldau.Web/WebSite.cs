using Moldau.Http;
using Moldau.Web.Serving;

namespace Moldau.Web;

/// <summary>Represents what a web server serves.</summary>
/// <param name="Realm">Its name, which browsers show when they ask for a login.</param>
/// <param name="Methods">The methods that are served.</param>
/// <param name="AnswerTime">How long a request may take, from the end of its head until the client has the response.</param>
/// <param name="Answer">Answers a request, whose body has not been read.</param>
internal sealed record WebSite(
    string Realm,
    IReadOnlyList<string> Methods,
    TimeSpan AnswerTime,
    Func<HttpRequest, RequestBody, HttpReply, Task> Answer
);
