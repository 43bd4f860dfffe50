using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Packages;

/// <summary>tests/hosts installs the package under systemd.</summary>
public sealed class DebianPackageTests
{
    [Fact]
    public void The_systemd_unit_passes_its_own_check()
    {
        Tools.Require("systemd-analyze");
        using var folder = new ProcessFolder();

        // The check looks for the program, which exists only after the package was installed.
        var unit = Path.Combine(folder.Path, "lutra.service");
        var shipped = File.ReadAllText(Path.Combine(Repository.Root(), "deploy", "debian", "lutra.service"));
        File.WriteAllText(unit, shipped.Replace("/usr/bin/lutra", "/bin/true", StringComparison.Ordinal));
        var (exitCode, output) = Tool.Run("systemd-analyze", "verify", "--man=no", unit);
        Assert.True(exitCode == 0 && !output.Contains("lutra.service:", StringComparison.Ordinal), output);
    }

    /// <summary>dpkg would ask wherever the administrator has edited a conffile that the package changes.</summary>
    [Fact]
    public void The_settings_are_no_conffile_so_that_an_upgrade_asks_nothing()
    {
        Tools.Require("dpkg-deb");
        var (exitCode, output) = Tool.Run("dpkg-deb", "--info", PackageFolder.File("lutra_*.deb"));
        Assert.Equal(0, exitCode);
        Assert.DoesNotContain("conffiles", output, StringComparison.Ordinal);
    }

    [Fact]
    public void The_Debian_package_holds_program_unit_and_settings()
    {
        Tools.Require("dpkg-deb");
        var (exitCode, output) = Tool.Run("dpkg-deb", "--contents", PackageFolder.File("lutra_*.deb"));
        Assert.Equal(0, exitCode);
        foreach (var file in new[] { "./usr/bin/lutra", "./usr/lib/systemd/system/lutra.service", "./usr/share/lutra/lutra.conf" })
            Assert.Contains(file, output, StringComparison.Ordinal);
    }
}
