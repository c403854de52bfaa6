using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Moldau.Aspire.Hosting;

// The namespace of the application's builder, so that AddMoldau is there without a further using directive.
namespace Aspire.Hosting;

/// <summary>Adds Moldau, an implementation of Apache Kafka, to an application.</summary>
public static class MoldauBuilderExtensions
{
    /// <summary>The command of the .NET tool.</summary>
    private const string Program = "moldau";

    /// <summary>
    /// Adds a node, which runs as the program <c>moldau</c>. Other resources get its address as a connection string with
    /// <c>WithReference</c>, and wait until it serves clients with <c>WaitFor</c>.
    /// </summary>
    /// <param name="builder">The application.</param>
    /// <param name="name">The name of the resource, and of its connection string.</param>
    /// <param name="port">The port for clients; null for a free one.</param>
    /// <remarks>Install the program with <c>dotnet tool install --global moldau</c>, or name another one with <c>WithCommand</c>.</remarks>
    public static IResourceBuilder<MoldauResource> AddMoldau(
        this IDistributedApplicationBuilder builder,
        [ResourceName] string name,
        int? port = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        var resource = new MoldauResource(name, Program, builder.AppHostDirectory);
        builder.Services.AddSingleton<IHostedService>(services => new TemporaryData(
            resource,
            services.GetRequiredService<ILogger<TemporaryData>>()
        ));
        return builder
            .AddResource(resource)
            .WithEndpoint(port: port, scheme: "tcp", name: MoldauResource.BrokerEndpoint)
            .WithHttpEndpoint(name: MoldauResource.MonitoringEndpoint)
            .WithArgs(context => AddArguments(context, resource, builder.AppHostDirectory))
            .WithHttpHealthCheck("/health/ready", endpointName: MoldauResource.MonitoringEndpoint);
    }

    /// <summary>Keeps the data for the next run of the AppHost. Without it, the data survives only restarts of the node.</summary>
    /// <param name="builder">The node.</param>
    /// <param name="path">The directory, from that of the AppHost.</param>
    public static IResourceBuilder<MoldauResource> WithDataDirectory(this IResourceBuilder<MoldauResource> builder, string path)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(path);
        builder.Resource.DataDirectory = path;
        return builder;
    }

    /// <summary>Serves the web console, with a link on Aspire's dashboard.</summary>
    /// <param name="builder">The node.</param>
    /// <param name="port">The port; null for a free one.</param>
    public static IResourceBuilder<MoldauResource> WithConsole(this IResourceBuilder<MoldauResource> builder, int? port = null) =>
        WithServer(builder, MoldauResource.ConsoleEndpoint, port);

    /// <summary>Serves the schema registry. Other resources get its address with <see cref="WithRegistryReference"/>.</summary>
    /// <param name="builder">The node.</param>
    /// <param name="port">The port; null for a free one.</param>
    public static IResourceBuilder<MoldauResource> WithRegistry(this IResourceBuilder<MoldauResource> builder, int? port = null) =>
        WithServer(builder, MoldauResource.RegistryEndpoint, port);

    /// <summary>
    /// Gives a service the address of a node's schema registry, as the property <c>schema.registry.url</c> of its client with the name of
    /// the node. The connection string cannot have it, because other clients expect only the brokers there.
    /// </summary>
    /// <typeparam name="T">The type of the service's resource.</typeparam>
    /// <param name="builder">The service.</param>
    /// <param name="node">The node.</param>
    /// <exception cref="InvalidOperationException">The node has no registry.</exception>
    public static IResourceBuilder<T> WithRegistryReference<T>(this IResourceBuilder<T> builder, IResourceBuilder<MoldauResource> node)
        where T : IResourceWithEnvironment
    {
        ArgumentNullException.ThrowIfNull(node);
        return node
            .Resource.Annotations.OfType<EndpointAnnotation>()
            .Any(static endpoint => endpoint.Name == MoldauResource.RegistryEndpoint)
            ? builder.WithEnvironment($"Kafka__{node.Resource.Name}__SchemaRegistryUrl", node.GetEndpoint(MoldauResource.RegistryEndpoint))
            : throw new InvalidOperationException($"node '{node.Resource.Name}' has no schema registry: call WithRegistry on it first");
    }

    /// <summary>Sets a configuration key of Apache Kafka, such as <c>num.partitions</c>.</summary>
    public static IResourceBuilder<MoldauResource> WithConfiguration(
        this IResourceBuilder<MoldauResource> builder,
        string key,
        string value
    ) => builder.WithArgs("--set", $"{key}={value}");

    private static IResourceBuilder<MoldauResource> WithServer(IResourceBuilder<MoldauResource> builder, string name, int? port) =>
        builder
            .WithHttpEndpoint(port, name: name)
            .WithArgs(context =>
            {
                context.Args.Add($"--{name}");
                context.Args.Add(Port(builder.Resource, name));
            });

    private static void AddArguments(CommandLineArgsCallbackContext context, MoldauResource resource, string home)
    {
        // A manifest is used on other machines, so it has no path that the application has not written itself.
        string? data =
            context.ExecutionContext.IsPublishMode ? resource.DataDirectory
            : resource.DataDirectory is { } named ? Path.GetFullPath(named, home)
            : resource.TemporaryDirectory;
        EndpointReference clients = resource.PrimaryEndpoint;
        object[] arguments =
        [
            "start",
            "--quiet",
            .. data is null ? [] : new[] { "--data", data },
            "--listen",
            ReferenceExpression.Create($"127.0.0.1:{clients.Property(EndpointProperty.TargetPort)}"),
            // Clients connect to Aspire's proxy, and find the node through it again.
            "--set",
            ReferenceExpression.Create($"advertised.listeners=PLAINTEXT://{clients.Property(EndpointProperty.HostAndPort)}"),
            "--metrics",
            Port(resource, MoldauResource.MonitoringEndpoint),
        ];
        foreach (object argument in arguments)
            context.Args.Add(argument);
    }

    private static ReferenceExpression Port(MoldauResource resource, string endpoint) =>
        ReferenceExpression.Create($"{new EndpointReference(resource, endpoint).Property(EndpointProperty.TargetPort)}");
}
