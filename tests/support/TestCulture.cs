using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using Moldau.Tests;
using Xunit.v3;

[assembly: TestCulture]

namespace Moldau.Tests;

/// <summary>
/// Runs the tests of a project in the culture that <c>MOLDAU_CULTURE</c> names, and fails each test for which it is not in effect. The
/// <c>moldau</c> binary has the invariant culture, but the libraries run in the culture of their application.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class TestCultureAttribute : BeforeAfterTestAttribute
{
    private static readonly string Requested = Environment.GetEnvironmentVariable("MOLDAU_CULTURE") ?? "";

    public override void Before(MethodInfo methodUnderTest, IXunitTest test)
    {
        if (Requested.Length == 0)
            return;
        Assert.Equal(Requested, CultureInfo.CurrentCulture.Name);
        // Without ICU every culture compares by code points, in which capital letters come first.
        Assert.True(CultureInfo.CurrentCulture.CompareInfo.Compare("a", "B") < 0, "ICU is not loaded");
    }

    /// <summary>Sets the culture of all threads, including those that the libraries start.</summary>
    /// <exception cref="CultureNotFoundException"><c>DOTNET_SYSTEM_GLOBALIZATION_INVARIANT</c> is not 0.</exception>
    [ModuleInitializer]
    internal static void Apply()
    {
        if (Requested.Length == 0)
            return;
        CultureInfo.DefaultThreadCurrentCulture = CultureInfo.GetCultureInfo(Requested);
        // Programs that tests start keep their own setting, also if they are test programs.
        Environment.SetEnvironmentVariable("MOLDAU_CULTURE", null);
        Environment.SetEnvironmentVariable("DOTNET_SYSTEM_GLOBALIZATION_INVARIANT", null);
    }
}
