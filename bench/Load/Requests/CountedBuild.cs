using System.Diagnostics;
using System.Text.Json.Nodes;
using Moldau.Load.Startup;
using Moldau.Processes;
using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;

namespace Moldau.Load.Requests;

/// <summary>Runs a copy of a build of Moldau in which each <c>lock</c> statement first calls the <see cref="Census"/>.</summary>
internal sealed class CountedBuild : NodeProgram
{
    public const int Loops = 4;

    private readonly MoldauProgram copy;

    public CountedBuild(string executable, string folder)
    {
        string source = Path.GetDirectoryName(Path.GetFullPath(executable))!;
        if (!File.Exists(Path.Combine(source, "moldau.dll")) || File.Exists(Path.Combine(source, "libcoreclr.so")))
            throw new LoadUsageException(
                $"{executable} is not the output of dotnet build: the code of a published program cannot be rewritten"
            );
        Directory.CreateDirectory(folder);
        foreach (string file in Directory.GetFiles(source))
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
        foreach (string file in Directory.GetFiles(folder, "Moldau.*.dll"))
            Rewrite(file);
        string configuration = Path.Combine(folder, "moldau.runtimeconfig.json");
        JsonNode json = JsonNode.Parse(File.ReadAllText(configuration))!;
        json["runtimeOptions"]!["configProperties"]!["System.Diagnostics.Tracing.EventSource.IsSupported"] = true;
        File.WriteAllText(configuration, json.ToJsonString());
        (Original, copy) = (new MoldauProgram(executable), new MoldauProgram(Path.Combine(folder, Path.GetFileName(executable))));
    }

    public override string Name => copy.Name;

    private MoldauProgram Original { get; }

    public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => Original.PrepareAsync(setup, token);

    public override ProcessStartInfo Start(NodeSetup setup)
    {
        ProcessStartInfo start = copy.Start(setup);
        start.Environment["DOTNET_STARTUP_HOOKS"] = typeof(Census).Assembly.Location;
        start.Environment["DOTNET_PROCESSOR_COUNT"] = $"{Loops}";
        // Code that is not optimized yet boxes values.
        start.Environment["DOTNET_TieredCompilation"] = "0";
        return start;
    }

    private static void Rewrite(string file)
    {
        using var resolver = new DefaultAssemblyResolver();
        resolver.AddSearchDirectory(Path.GetDirectoryName(file));
        using var module = ModuleDefinition.ReadModule(file, new ReaderParameters { InMemory = true, AssemblyResolver = resolver });
        if (!module.GetMemberReferences().Any(IsLocking))
            return;
        MethodReference taking = module.ImportReference(typeof(Census).GetMethod(nameof(Census.Taking)));
        foreach (MethodDefinition method in module.GetTypes().SelectMany(static type => type.Methods).Where(static each => each.HasBody))
        foreach (Instruction call in method.Body.Instructions.Where(static each => IsLocking(each.Operand as MemberReference)).ToList())
        {
            // Short branches may no longer reach their targets.
            method.Body.SimplifyMacros();
            // Monitor.Enter has the address of a flag above the lock on the stack.
            Instruction next = ((MethodReference)call.Operand).Parameters.Count == 2 ? call.Previous : call;
            ILProcessor code = method.Body.GetILProcessor();
            code.InsertBefore(next, code.Create(OpCodes.Dup));
            code.InsertBefore(next, code.Create(OpCodes.Ldstr, method.DeclaringType.FullName.Split('.')[^1]));
            code.InsertBefore(next, code.Create(OpCodes.Call, taking));
        }

        module.Write(file);
    }

    private static bool IsLocking(MemberReference? member) =>
        member is { Name: "Enter" or "EnterScope", DeclaringType.FullName: "System.Threading.Lock" or "System.Threading.Monitor" };
}
