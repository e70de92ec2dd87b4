mod aws;
mod azurerm;
mod deletion;
mod google;
mod id_form;
mod import;
mod mention;
mod replacement;
