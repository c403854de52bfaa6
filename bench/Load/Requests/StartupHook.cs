using Moldau.Load.Requests;

/// <summary>The class that the runtime calls, outside of any namespace, if <c>DOTNET_STARTUP_HOOKS</c> names this assembly.</summary>
internal static class StartupHook
{
    public static void Initialize() => Census.Start();
}
