using Moldau.Hosting.Services;
using Moldau.Hosting.Services.Web;
using Moldau.Mirroring;
using Moldau.Mirroring.Service;
using Moldau.Starting.Tables;
using Moldau.Web;
using Moldau.Web.Schemas;

namespace Moldau.Starting;

/// <summary>
/// Adds their code to the built-in services of <c>moldau start</c> and <c>moldau dev</c>. Apart from constants it is named only inside
/// a lambda, so that the assemblies of a service are loaded when it is on, and not before.
/// </summary>
internal static class ProgramServices
{
    /// <summary>Gets the services in the order in which they start.</summary>
    public static IReadOnlyList<ServiceDefinition> All { get; } =
        BuiltInServices.With(
            Run(BuiltInServices.Registry, static context =>
                RegistryService.PrepareAsync(context, WebOptions.ForRegistry(context.Options.Values)!)
            ),
            Run(BuiltInServices.Validation, static context => new SchemaValidationService(context, static node =>
                BrokerSchemas.Open(node)
            )),
            Run(BuiltInServices.Console, static context => new ConsoleService(context, WebOptions.ForConsole(context.Options.Values)!)),
            Run(BuiltInServices.Tables, static context => NodeTables.PrepareAsync(context)),
            Run(BuiltInServices.Mirrors, static context => new NodeMirrors(context)) with
            {
                Endpoints = [MirrorRequest.Service, NodeRequest.Service],
            },
            Run(BuiltInServices.Balancer, static context => new NodeBalancing(context))
        );

    private static ServiceDefinition Run(ServiceDefinition service, Func<ServiceContext, Task<INodeService>> prepare) =>
        service with
        {
            PrepareAsync = prepare,
        };

    private static ServiceDefinition Run(ServiceDefinition service, Func<ServiceContext, INodeService> create) =>
        Run(service, context => Task.FromResult(create(context)));
}
