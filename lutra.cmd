@echo off
rem ./lutra for Windows: builds what is stale and runs lutra.
setlocal
where dotnet >nul 2>nul || (echo lutra: the .NET 11 SDK is not on the PATH; install it, then run this again. 1>&2 & exit /b 1)
rem PowerShell must not take the input that is meant for lutra.
powershell -NoProfile -ExecutionPolicy Bypass -File "%~dp0build\build-if-stale.ps1" <nul 1>&2 || exit /b 1
dotnet "%~dp0src\Lutra.Cli\bin\Release\net11.0\lutra.dll" %*
exit /b %errorlevel%
