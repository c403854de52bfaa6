using System.Net;
using Moldau.Client.Schemas;
using Moldau.Registry;
using Moldau.Web.Visitors;

namespace Moldau.Web.Schemas;

/// <summary>Says how visitors reach a schema registry, each with his own permissions. For <see cref="ConsoleOptions.Registry"/>.</summary>
internal static class RegistryRoute
{
    /// <summary>Returns the route to a registry in the same process, which needs no second login.</summary>
    public static Func<Visitor, SchemaRegistryOptions> Beside(RegistryServer server) =>
        visitor => new SchemaRegistryOptions
        {
            Addresses = [new Uri(server.Url)],
            Handler = new InProcess(server, visitor),
            Retries = 0,
        };

    /// <summary>Returns the route to a remote registry. A visitor's own password replaces the configured login.</summary>
    public static Func<Visitor, SchemaRegistryOptions> To(SchemaRegistryOptions remote) =>
        visitor =>
            visitor.User is null
                ? remote
                : remote with
                {
                    User = visitor.User,
                    Password = visitor.Options.Security.Sasl.Password,
                    Token = null,
                };

    private sealed class InProcess(RegistryServer server, Visitor visitor) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            string body = request.Content is null ? "" : await request.Content.ReadAsStringAsync(cancellationToken);
            RegistryRequest asked = new(request.Method.Method, request.RequestUri!.PathAndQuery, body);
            RegistryResponse response = await server
                .HandleAsync(asked, visitor.User ?? "ANONYMOUS", visitor.Client)
                .WaitAsync(cancellationToken);
            return new HttpResponseMessage((HttpStatusCode)response.Status) { Content = new StringContent(response.Body) };
        }
    }
}
