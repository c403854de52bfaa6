using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Moldau.Processes;

namespace Moldau.Aspire.Hosting.Tests;

/// <summary>
/// Checks the model of the resource, and starts the program with its arguments as Aspire's orchestrator would, which is not part of the tests.
/// </summary>
public sealed class MoldauResourceTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-aspire-").FullName;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_connection_string_is_the_address_for_clients()
    {
        IResourceBuilder<MoldauResource> kafka = Create();
        Allocate(kafka.Resource, "tcp", proxy: 9092, target: 30_001);
        Assert.Equal("localhost:9092", await kafka.Resource.ConnectionStringExpression.GetValueAsync(Cancellation));
        Assert.Equal("{kafka.bindings.tcp.host}:{kafka.bindings.tcp.port}", kafka.Resource.ConnectionStringExpression.ValueExpression);
    }

    [Fact]
    public async Task A_service_gets_the_address_of_the_registry_as_a_property_of_its_client()
    {
        IResourceBuilder<MoldauResource> kafka = Create();
        IResourceBuilder<ExecutableResource> shop = kafka.ApplicationBuilder.AddExecutable("shop", "shop", folder);
        Assert.Throws<InvalidOperationException>(() => shop.WithRegistryReference(kafka));
        shop.WithRegistryReference(kafka.WithRegistry());
        Allocate(kafka.Resource, "registry", proxy: 8081, target: 30_001);
        var context = new EnvironmentCallbackContext(
            new DistributedApplicationExecutionContext(DistributedApplicationOperation.Run),
            shop.Resource
        );
        foreach (EnvironmentCallbackAnnotation annotation in shop.Resource.Annotations.OfType<EnvironmentCallbackAnnotation>())
            await annotation.Callback(context);
        Assert.Equal("http://localhost:8081", ((EndpointReference)context.EnvironmentVariables["Kafka__kafka__SchemaRegistryUrl"]).Url);
    }

    [Fact]
    public void A_node_has_a_health_check_that_others_wait_for()
    {
        IResourceBuilder<MoldauResource> kafka = Create();
        Assert.Single(kafka.Resource.Annotations.OfType<HealthCheckAnnotation>());
    }

    [Fact]
    public async Task The_program_starts_with_the_arguments_and_serves_a_client_of_the_connection_string()
    {
        IResourceBuilder<MoldauResource> kafka = Create()
            .WithDataDirectory(folder)
            .WithConsole()
            .WithRegistry()
            .WithConfiguration("num.partitions", "3");
        // Without the proxy of the orchestrator, both ports are the same.
        foreach (EndpointAnnotation endpoint in kafka.Resource.Annotations.OfType<EndpointAnnotation>().ToArray())
        {
            int port = FreePorts.NextPair();
            Allocate(kafka.Resource, endpoint.Name, port, port);
        }

#pragma warning disable CS0618 // Its replacement needs the services of an application that runs.
        string[] arguments = await kafka.Resource.GetArgumentValuesAsync();
#pragma warning restore CS0618
        using var node = new RunningProgram(MoldauProgram.BuiltExecutable(), arguments);
        await node.WaitUntilOkAsync(new Uri($"{kafka.GetEndpoint("monitoring").Url}/health/ready"), Cancellation);
        await node.WaitUntilOkAsync(new Uri(kafka.GetEndpoint("console").Url), Cancellation);
        await node.WaitUntilOkAsync(new Uri($"{kafka.GetEndpoint("registry").Url}/subjects"), Cancellation);
        await ClientCheck.RunAsync(
            (await kafka.Resource.ConnectionStringExpression.GetValueAsync(Cancellation))!,
            partitions: 3,
            Cancellation
        );
    }

    [Fact]
    public async Task Temporary_data_survives_a_restart_and_ends_with_the_AppHost()
    {
        IResourceBuilder<MoldauResource> kafka = Create();
        string data = Directory.CreateDirectory(kafka.Resource.TemporaryDirectory).FullName;
        await using DistributedApplication application = kafka.ApplicationBuilder.Build();
        await kafka.ApplicationBuilder.Eventing.PublishAsync(
            new BeforeResourceStartedEvent(kafka.Resource, application.Services),
            Cancellation
        );
        Assert.True(Directory.Exists(data));

        // Aspire's own hosted services cannot be made without its orchestrator.
        Func<IServiceProvider, object> make = kafka
            .ApplicationBuilder.Services.Where(static each => each.ServiceType == typeof(IHostedService))
            .Select(static each => each.ImplementationFactory)
            .Single(static each => each?.Method.Module == typeof(TemporaryData).Module)!;
        await ((TemporaryData)make(application.Services)).StoppedAsync(Cancellation);
        Assert.False(Directory.Exists(data));
    }

    [Theory, InlineData(null), InlineData("../data")]
    public async Task The_manifest_has_no_path_of_this_machine(string? directory)
    {
        IResourceBuilder<MoldauResource> kafka = directory is null ? Create() : Create().WithDataDirectory(directory);
#pragma warning disable CS0618 // Its replacement needs the services of an application that runs.
        string[] arguments = await kafka.Resource.GetArgumentValuesAsync(DistributedApplicationOperation.Publish);
#pragma warning restore CS0618
        Assert.DoesNotContain(arguments, Path.IsPathRooted);
        Assert.Equal(directory, arguments.SkipWhile(static each => each != "--data").ElementAtOrDefault(1));
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    private static IResourceBuilder<MoldauResource> Create() =>
        DistributedApplication.CreateBuilder(new DistributedApplicationOptions { DisableDashboard = true }).AddMoldau("kafka");

    private static void Allocate(MoldauResource resource, string name, int proxy, int target)
    {
        EndpointAnnotation endpoint = resource.Annotations.OfType<EndpointAnnotation>().Single(each => each.Name == name);
        endpoint.AllocatedEndpoint = new AllocatedEndpoint(endpoint, "localhost", proxy, targetPortExpression: $"{target}");
    }
}
